# SPDX-License-Identifier: BSD-2-Clause
# Finds out what a machine has. A mistake on any machine stops the run before the first change.

- name: Check the inventory
  ansible.builtin.assert:
    quiet: true
    that: mistakes == []
    fail_msg: "{{ mistakes | join('; ') }}"
  vars:
    mistakes: "{{ inventory_hostname | dht_inventory_mistakes(hostvars) }}"
  any_errors_fatal: true

- name: Bring the networks and the folders into their long form
  ansible.builtin.set_fact:
    dht_networks: "{{ hostvars[inventory_hostname] | dht_networks }}"
    dht_shared: "{{ hostvars[inventory_hostname] | dht_folders }}"

# With any_errors_fatal here, one unreachable machine would stop the whole run.
- name: Survey the machine
  dht_survey:
    folders: "{{ dht_shared | map(attribute='path') | list + follower_folders }}"
    channels: "{{ followers | map(attribute='channel') | list }}"
    users: "{{ dht_users | default([], true) + owners }}"
  vars:
    followers: "{{ dht_followers | default([], true) }}"
    follower_folders: "{{ followers | map(attribute='folder') | list }}"
    owners: "{{ dht_shared | selectattr('owner', 'defined') | map(attribute='owner') | list }}"
  register: dht_found

- name: Check that the inventory suits the machine
  ansible.builtin.assert:
    quiet: true
    that: mistakes == []
    fail_msg: "{{ mistakes | join('; ') }}"
  vars:
    mistakes: "{{ inventory_hostname | dht_machine_mistakes(hostvars, ansible_play_hosts_all) }}"
  any_errors_fatal: true

# This goes by what the server does, and not by its files, because a run may have been interrupted.
- name: Count a server as running if it sees another one
  ansible.builtin.group_by:
    key: "{{ 'dht_running' if dht_found.status.members | default(0) > 1 else 'dht_others' }}"
  changed_when: false
