# SPDX-License-Identifier: BSD-2-Clause
# Brings one machine to the state that the inventory describes.

- name: Install dht
  ansible.builtin.import_tasks: packages.yml

# The copy is read just before the playbook's file, so its other settings stay in effect.
- name: Keep the settings that were made by hand
  ansible.builtin.command:
    argv: [cp, -p, "{{ item }}", "{{ item | replace('20-cluster', '20-before-ansible') }}"]
    creates: "{{ item | replace('20-cluster', '20-before-ansible') }}"
  loop: "{{ dht_found.by_hand }}"

- name: Set up the server
  ansible.builtin.import_tasks: server.yml
  when: "'dht_servers' in group_names"

- name: Set up the sharing
  ansible.builtin.import_tasks: sharing.yml

- name: Set up the clients and the followers
  ansible.builtin.import_tasks: clients.yml
