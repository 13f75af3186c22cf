# SPDX-License-Identifier: BSD-2-Clause
# Finds out what a machine has, and refuses wrong settings and keys. It changes nothing.

- name: Check the keys of the vault
  ansible.builtin.assert:
    quiet: true
    that:
      - wanted is not string and wanted | length > 0
      - wanted | select('string') | select('match', '[0-9a-f]{64}$') | unique | list == wanted
    fail_msg: "{{ item }} must be a list of different keys from 'openssl rand -hex 32'"
  vars:
    wanted: "{{ lookup('ansible.builtin.vars', item, default=[]) }}"
  loop: [dht_cluster_keys, dht_share_keys]
  any_errors_fatal: true

- name: Check that each server has an address
  ansible.builtin.assert:
    quiet: true
    that: missing == []
    fail_msg: "the inventory has no dht_address for {{ missing | join(', ') }}"
  vars:
    missing: >-
      {{ groups.dht_servers | map('extract', hostvars) | rejectattr('dht_address', 'defined')
         | map(attribute='inventory_hostname') | list }}
  any_errors_fatal: true

- name: Check the followers of the inventory
  ansible.builtin.assert:
    quiet: true
    that:
      - item.channel | default('') is match('[^@]+@[0-9a-fA-F]{64}$')
      - item.folder | default('') is match('/')
      - item.options | default([]) is not string
    fail_msg: >-
      a follower needs the channel's whole name from 'dht publish NAME --print-channel',
      a folder that begins with /, and its options as a list
  loop: "{{ dht_followers | default([], true) }}"
  any_errors_fatal: true

- name: List the installed packages
  ansible.builtin.package_facts:
    manager: apt

- name: Read the keys that the machine has
  ansible.builtin.slurp:
    src: /etc/dht/{{ item }}.key
  loop: "{{ ['cluster', 'share'] if 'dht_servers' in group_names else ['share'] }}"
  register: dht_key_files
  failed_when: false
  no_log: true

# Each machine sends with the first of its keys, and accepts any of them.
- name: Check that machines with the former and with the new keys understand each other
  ansible.builtin.assert:
    quiet: true
    that: present == [] or (present[0] in wanted and wanted[0] in present)
    fail_msg: >-
      dht_{{ item }}_keys skips a step of a rotation: [old], [old, new], [new, old], [new].
      If only this machine has missed a step, delete its /etc/dht/{{ item }}.key.
  vars:
    wanted: "{{ lookup('ansible.builtin.vars', 'dht_' ~ item ~ '_keys') }}"
    text: "{{ dht_key_files.results[index].content | default('') | b64decode | lower }}"
    present: "{{ text | regex_findall('(?m)^ *([0-9a-f]{64})') }}"
  loop: "{{ dht_key_files.results | map(attribute='item') | list }}"
  loop_control:
    index_var: index
  any_errors_fatal: true

- name: Read the note of the last run
  ansible.builtin.slurp:
    src: /etc/dht/ansible.yml
  register: dht_note_file
  failed_when: false

- name: Ask the server for its status
  ansible.builtin.command: dhtctl -o json status
  when: "'dht_servers' in group_names and 'dht' in ansible_facts.packages"
  register: dht_status
  check_mode: false
  changed_when: false
  failed_when: false

# This goes by what the server does, and not by its files, because a run may have been interrupted.
- name: Count a server as running if it sees another one
  ansible.builtin.group_by:
    key: "{{ 'dht_running' if status.members | default(0) > 1 else 'dht_others' }}"
  vars:
    status: "{{ dht_status.stdout | default('{}', true) | from_json }}"
  changed_when: false
