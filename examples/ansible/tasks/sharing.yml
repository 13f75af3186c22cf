# SPDX-License-Identifier: BSD-2-Clause
# Configures dht share.

# The modules command and file would expand a $ in the name. A folder that exists keeps its mode.
- name: Make the shared folders
  ansible.builtin.shell:
    cmd: test -d {{ item.path | quote }} || install -d -m 755 {{ item.path | quote }}
    removes: /
  loop: "{{ dht_shared }}"
  when: not dht_found.folders[item.path].exists
  changed_when: true

# New files inherit the group, so that the service can read them even if they are private.
- name: Give folders to their owners
  ansible.builtin.shell:
    cmd: >-
      chown {{ item.owner | quote }}:_dht-share {{ item.path | quote }} &&
      chmod g+rxs {{ item.path | quote }}
    removes: /
  loop: "{{ dht_shared | selectattr('owner', 'defined') | list }}"
  when: dht_found.folders[item.path].owner != dht_found.users[item.owner]
  changed_when: true

# This precedes the key, because a key alone means "require".
- name: Write the step of the switch to a share key
  ansible.builtin.copy:
    content: |
      # Ansible wrote this file. Put your own settings into another one.
      share: { encryption = "{{ dht_encryption }}"; };
    dest: /etc/dht/share.conf.d/20-encryption.conf
    mode: "0644"
  when: dht_encryption is defined

- name: End the switch to a share key
  ansible.builtin.file:
    path: /etc/dht/share.conf.d/20-encryption.conf
    state: absent
  when: dht_encryption is not defined and 'share.encryption' in dht_found.settings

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
  when: dht_share_keys != []

- name: Write the settings of dht share
  ansible.builtin.copy:
    content: |
      # Ansible wrote this file. Put your own settings into another one.
      share: {
        folders = {{ dht_shared | map(attribute='path') | list | to_json(ensure_ascii=false) }};
        to = {{ dht_networks | to_json }};
      {% if dht_share_keys %}
        key_file = "/etc/dht/share.key";
      {% endif %}
      {% if dht_share_metrics_port is defined %}
        metrics = [ "{{ address | dht_with_port(dht_share_metrics_port) }}" ];
      {% endif %}
      };
    dest: /etc/dht/share.conf.d/20-cluster.conf
    mode: "0644"
    validate: dht share --check --config %s
  vars:
    address: "{{ dht_address | default(hostvars[inventory_hostname] | dht_own_addresses | first) }}"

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

# This asks as the service's user, and knows what the unit hides, such as /home.
- name: Check that dht share can read its folders
  ansible.builtin.command: dht share --check
  changed_when: false
