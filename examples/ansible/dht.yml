# SPDX-License-Identifier: BSD-2-Clause
# Sets dht up, changes its settings and keys, and upgrades it. README.md says how to use it.

- name: Look at all machines before any of them changes
  hosts: dht
  become: true
  gather_facts: false
  tasks:
    - name: Survey the machine
      ansible.builtin.import_tasks: tasks/survey.yml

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
