# SPDX-License-Identifier: BSD-2-Clause
# Names the servers to the machine's clients, and sets up its followers and users.
#
# The note /etc/dht/ansible.yml has the servers with which the services were started, and the
# followers and users that this playbook manages. Those that were set up by hand are left alone.

- name: Apply what differs from the note
  vars:
    noted: "{{ dht_found | dht_noted }}"
    # Five are enough, because clients discover the others.
    servers: >-
      {{ groups.dht_servers[:5] | map('extract', hostvars, 'dht_address')
         | map('dht_with_port', dht_port) | join(', ') }}
    # Without its last entry, a list in YAML is null.
    followers: "{{ dht_followers | default([], true) }}"
    channels: "{{ followers | map(attribute='channel') | list }}"
    users: "{{ dht_users | default([], true) }}"
  block:
    - name: Make the folder for the client's settings
      ansible.builtin.file:
        path: /etc/dht/client.ini.d
        state: directory
        mode: "0755"

    - name: Name the servers
      ansible.builtin.copy:
        content: |
          # Ansible wrote this file. Put your own settings into another one.
          [default]
          server = {{ servers }}
          discover = yes
        dest: /etc/dht/client.ini.d/20-cluster.ini
        mode: "0644"
      register: dht_named

    # The note also has followers whose setup has failed, because the channel was mistyped or
    # another channel has its name. dht refuses to remove those, and there is nothing to remove.
    - name: Remove the followers that are no longer wanted
      ansible.builtin.command:
        argv: [dht, -o, json, follow, "{{ item }}", --remove]
      loop: "{{ noted.followers | default([]) | map(attribute='channel') | difference(channels) }}"
      register: dht_removed
      changed_when: dht_removed.rc == 0
      failed_when:
        - dht_removed.rc != 0
        - (dht_removed.stdout | from_json).error.code not in ['badChannel', 'conflict']

    - name: Take private files away from the users that are no longer listed
      ansible.builtin.command:
        argv: [gpasswd, --delete, "{{ item }}", _dht-share]
        removes: /
      loop: "{{ noted.users | default([]) | difference(users) }}"
      when: item in dht_found.group_members

    - name: Restart the services that use the servers
      ansible.builtin.command: systemctl try-restart dht-share dht-follow@*
      when: dht_named is changed or noted.servers | default('') != servers
      changed_when: true

    - name: Write the note
      ansible.builtin.copy:
        content: "{{ {'servers': servers, 'followers': followers, 'users': users} | to_nice_yaml }}"
        dest: /etc/dht/ansible.yml
        mode: "0644"

    - name: Give the users access to private files
      ansible.builtin.command:
        argv: [gpasswd, --add, "{{ item }}", _dht-share]
        removes: /
      loop: "{{ users | difference(dht_found.group_members) }}"

    # This task only reports, because the next one has no check mode.
    - name: Find the followers that have to be started
      ansible.builtin.systemd:
        name: dht-follow@{{ item.split('@')[0] }}
        state: started
        enabled: true
      loop: "{{ channels }}"
      check_mode: true

    # The module command would expand the variables in --run.
    - name: Set up the followers
      ansible.builtin.shell:
        cmd: >-
          dht -o json follow {{ item.channel | quote }} {{ item.folder | quote }} --service
          {{ item.options | default([]) | map('quote') | join(' ') }}
          {{ '--run=' if item | dht_drops_hook(dht_found) else '' }}
      loop: "{{ followers }}"
      loop_control:
        label: "{{ item.channel }}"
      register: dht_follow
      changed_when: dht_follow.rc == 0 and (dht_follow.stdout | from_json).changed
