# SPDX-License-Identifier: BSD-2-Clause
# Configures dht share, which encrypts all transfers.

# A folder that exists keeps its owner and its mode.
- name: Make the shared folders
  ansible.builtin.command:
    argv: [install, -d, -m, "755", "{{ item }}"]
    creates: "{{ item }}"
  loop: "{{ dht_folders }}"

- name: Write the share keys
  ansible.builtin.copy:
    content: |
      {% for key in dht_share_keys %}
      {{ key }}
      {% endfor %}
    dest: /etc/dht/share.key
    group: _dht-share
    mode: "0640"
    validate: dht share --check --config /dev/null --key-file %s
  diff: false

- name: Write the settings of dht share
  ansible.builtin.copy:
    content: |
      share: {
        folders = {{ dht_folders | to_json(ensure_ascii=false) }};
        to = [ "{{ dht_network }}" ];
        key_file = "/etc/dht/share.key";
      };
    dest: /etc/dht/share.conf.d/20-cluster.conf
    mode: "0644"
    validate: dht share --check --config %s

- name: Start dht share
  ansible.builtin.systemd:
    name: dht-share
    state: started
    enabled: true

# A reload interrupts no transfer. Unlike a handler, this also finishes an interrupted run.
- name: Reload dht share
  ansible.builtin.systemd:
    name: dht-share
    state: reloaded
  changed_when: false
