# SPDX-License-Identifier: BSD-2-Clause
# Installs dht_version from the repository. That restarts the services which run.

- name: Trust the repository's key
  ansible.builtin.copy:
    src: dht.asc
    dest: /etc/apt/keyrings/dht.asc
    mode: "0644"

- name: Add the repository
  ansible.builtin.copy:
    content: |
      deb [signed-by=/etc/apt/keyrings/dht.asc] {{ dht_repository }} /
    dest: /etc/apt/sources.list.d/dht.list
    mode: "0644"

- name: Bring the packages to the wanted version
  vars:
    names: "{{ ['libdht0', 'dht-client', 'dht-share'] + ['dht'] * ('dht_servers' in group_names) }}"
    versions: >-
      {{ names | select('in', dht_found.packages) | map('extract', dht_found.packages)
         | selectattr('state', '==', 'installed') | map(attribute='version') | list }}
  when: versions != [dht_version] * names | length
  block:
    - name: Prepare for the upgrade
      ansible.builtin.import_tasks: may_go_down.yml

    # apt does not know the new version before it has updated its lists.
    - name: Report the packages, in check mode
      ansible.builtin.debug:
        msg: "would install {{ names | join(', ') }} in version {{ dht_version }}"
      when: ansible_check_mode
      changed_when: true

    # The module apt would need python3-apt. Another apt may hold the lock on the lists.
    - name: Update apt's lists
      ansible.builtin.command: apt-get -q update
      when: not ansible_check_mode
      register: dht_updated
      until: "'Could not get lock' not in dht_updated.stderr"
      retries: 12
      changed_when: false

    - name: Install the packages
      ansible.builtin.command: >-
        apt-get -qy --allow-downgrades --no-remove -o DPkg::Lock::Timeout=60
        -o DPkg::Options::=--force-confdef -o DPkg::Options::=--force-confold
        install {{ names | product([dht_version]) | map('join', '=') | join(' ') }}
      environment: {DEBIAN_FRONTEND: noninteractive}
      register: dht_installed
      changed_when: true

    - name: Leave out the tasks that need the packages, in check mode
      ansible.builtin.meta: end_host
      when: ansible_check_mode and versions | length < names | length
