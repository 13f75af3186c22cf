# SPDX-License-Identifier: BSD-2-Clause
# Brings one machine to the state that the inventory describes.

- name: Install dht
  ansible.builtin.import_tasks: packages.yml

- name: Set up the server
  ansible.builtin.import_tasks: server.yml
  when: "'dht_servers' in group_names"

- name: Set up the sharing
  ansible.builtin.import_tasks: sharing.yml

- name: Set up the clients and the followers
  ansible.builtin.import_tasks: clients.yml
