# SPDX-License-Identifier: BSD-2-Clause
# Sets dht up, changes its settings and keys, and upgrades it. README.md says how to use it.
#
# Some commands have "removes: /", a condition that always holds. Check mode reports a command with
# a condition as a change, but silently skips any other.

- name: Look at all machines before any of them changes
  hosts: >-
    {{ ['dht', 'dht_servers', 'dht_members', 'dht_removed'] | select('in', groups) | list }}
  become: true
  gather_facts: false
  tasks:
    - name: Survey the machine
      ansible.builtin.import_tasks: tasks/survey.yml

# No server becomes healthy while it misses another one.
- name: Forget the dead servers that have left the inventory
  hosts: dht_servers
  become: true
  gather_facts: false
  tasks:
    - name: Drop the dead servers
      ansible.builtin.command:
        argv: [dhtctl, drop-peer, "{{ item }}"]
        removes: /
      loop: "{{ inventory_hostname | dht_lost_peers(hostvars) }}"
      register: dht_dropped
      # Status 5 means that another server was faster.
      failed_when: dht_dropped.rc not in [0, 5]

# A server that is alone never becomes healthy, so new servers cannot wait for each other in turn.
- name: Start the new servers together
  hosts: "{{ groups.dht_servers | difference(groups.dht_running | default([])) }}"
  become: true
  gather_facts: false
  any_errors_fatal: true
  tasks:
    - name: Set up the machine
      ansible.builtin.import_tasks: tasks/machine.yml

# All records stay available while only one server is down. They go in the order of the inventory,
# because dht_running lists them in the order in which they have answered.
- name: Change the running servers one at a time
  hosts: "{{ groups.dht_servers | select('in', groups.dht_running | default([])) | list }}"
  serial: 1
  become: true
  gather_facts: false
  tasks:
    - name: Set up the machine
      ansible.builtin.import_tasks: tasks/machine.yml

# One member goes first, so that a bad setting stops there.
- name: Change the members
  hosts: dht_members:!dht_servers
  serial: [1, 25%]
  become: true
  gather_facts: false
  tasks:
    - name: Set up the machine
      ansible.builtin.import_tasks: tasks/machine.yml

# This comes after the other machines have stopped naming these servers.
- name: Remove machines one at a time
  hosts: "{{ groups.dht_removed | default([]) }}"
  serial: 1
  become: true
  gather_facts: false
  tasks:
    - name: Remove the machine
      ansible.builtin.import_tasks: tasks/remove.yml

- name: Check that the fleet works
  hosts: dht_servers:dht_members
  become: true
  gather_facts: false
  tasks:
    - name: Check the machine
      ansible.builtin.import_tasks: tasks/verify.yml
      when: not ansible_check_mode
