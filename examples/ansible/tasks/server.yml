# SPDX-License-Identifier: BSD-2-Clause
# Configures dhtd. The server itself says whether its settings need a restart.

- name: Write the cluster's keys
  ansible.builtin.copy:
    content: |
      {% for key in dht_cluster_keys %}
      {{ key }}
      {% endfor %}
    dest: /etc/dht/cluster.key
    group: _dht
    mode: "0640"
    validate: dhtd --check --config /dev/null --set cluster.key_file=%s
  diff: false

- name: Write the server's settings
  ansible.builtin.copy:
    content: |
      # Ansible wrote this file. Put your own settings into another one.
      listen: { address = "{{ dht_address }}"; ports: { client = {{ dht_port }}; }; };
      {% if dht_metrics_port is defined %}
      metrics: { listen = "{{ dht_address | dht_with_port(dht_metrics_port) }}"; };
      {% endif %}
      cluster: {
        seeds = {{ groups.dht_servers | map('extract', hostvars, 'dht_address') | list | to_json }};
        key_file = "/etc/dht/cluster.key";
      };
    dest: /etc/dht/dht.conf.d/20-cluster.conf
    mode: "0644"
    validate: dhtd --check --config %s

- name: Start the server
  ansible.builtin.systemd:
    name: dht
    state: started
    enabled: true
  register: dht_started

- name: Reload the server
  ansible.builtin.command: dhtctl -o json reload {{ '--dry-run' if ansible_check_mode else '' }}
  when: not (ansible_check_mode and dht_started is changed)
  check_mode: false
  register: dht_reload
  changed_when: dht_reload.rc == 0 and (dht_reload.stdout | from_json).applied != []

- name: Restart the server if a setting needs that
  when: dht_reload is not skipped and (dht_reload.stdout | from_json).needsRestart != []
  block:
    - name: Prepare for the restart
      ansible.builtin.import_tasks: may_go_down.yml

    - name: Restart the server
      ansible.builtin.systemd:
        name: dht
        state: restarted
      register: dht_restarted

- name: Wait until the server has all its records
  ansible.builtin.command: dhtctl wait --healthy --timeout {{ dht_wait }}
  when: "'dht_running' not in group_names or dht_installed is changed or dht_restarted is changed"
  changed_when: false
  tags: wait
