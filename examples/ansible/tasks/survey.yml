# SPDX-License-Identifier: BSD-2-Clause
# Finds out what a machine has, and refuses keys that would cut it off. It changes nothing.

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
