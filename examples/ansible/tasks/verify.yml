# SPDX-License-Identifier: BSD-2-Clause
# Checks that a machine works together with the others, after all of them have changed.

- name: Check that the cluster is healthy
  ansible.builtin.command: >-
    dhtctl wait --healthy --members {{ groups.dht_servers | length }} --timeout {{ dht_wait }}
  when: "'dht_servers' in group_names"
  changed_when: false
  tags: wait

- name: Check that dht share can read the followers' folders
  ansible.builtin.shell:
    cmd: >-
      dht share --check --config /etc/dht/share.conf
      {{ dht_followers | map(attribute='folder') | map('quote') | join(' ') }}
  when: dht_followers | default([], true) != []
  changed_when: false

- name: Check that the servers answer
  block:
    - name: Ask the servers
      ansible.builtin.command: dht ping
      register: dht_ping
      changed_when: false
  rescue:
    # With --limit, members may be set up before the servers.
    - name: Find out whether any server runs
      ansible.builtin.command: dhtctl wait --timeout 1s
      delegate_to: "{{ item }}"
      loop: "{{ groups.dht_servers[:5] }}"
      register: dht_asked
      changed_when: false
      failed_when: false
      ignore_unreachable: true

    - name: Check that there is no server yet
      ansible.builtin.assert:
        that:
          - groups.dht_servers | intersect(ansible_play_hosts_all) | length == 0
          - 0 not in dht_asked.results | map(attribute='rc', default=1)
        success_msg: no server runs yet, so this machine works only after you set up the servers
        fail_msg: >-
          no server answers at port {{ dht_port }}/udp, so check the firewall: {{ dht_ping.stderr }}

# Each machine tries the next one, so that each is tried once. A machine with its own share.listen
# is left out, because its port may differ.
- name: Check that the next machine accepts connections
  ansible.builtin.shell:
    cmd: |
      for address in {{ hostvars[next] | dht_own_addresses | join(' ') }}; do
        timeout 10 bash -c ": >/dev/tcp/$address/8480" && exit
      done
      echo {{ next | quote }} "cannot be reached at port 8480/tcp, so check the firewall" >&2
      exit 1
  vars:
    ring: >-
      {{ ansible_play_hosts_all | map('extract', hostvars)
         | selectattr('dht_found.settings', 'defined')
         | selectattr('dht_networks', '==', dht_networks)
         | map(attribute='inventory_hostname') | list }}
    next: "{{ (ring + ring)[ring.index(inventory_hostname) + 1] }}"
  when: next != inventory_hostname and 'share.listen' not in hostvars[next].dht_found.settings
  changed_when: false
