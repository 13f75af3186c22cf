# SPDX-License-Identifier: BSD-2-Clause
# Takes a machine out of the fleet. The shared files and the releases stay.

# Otherwise publishers would wait for this machine.
- name: Remove all followers
  ansible.builtin.command:
    argv: [dht, follow, "{{ item }}", --remove]
    removes: /
  loop: "{{ dht_found.followers | map(attribute='channel') | list }}"
  changed_when: true

- name: Hand the records over to the other servers
  ansible.builtin.command:
    cmd: dhtctl drain --timeout {{ dht_wait }}
    removes: /
  when: "'dht_running' in group_names"
  changed_when: true

# The purge deletes the group, and the next group with its number must not get these files.
- name: Take the owners' folders away from the service's group
  ansible.builtin.shell:
    cmd: chown -R --from=:_dht-share :root {{ folder | quote }} && chmod g-s {{ folder | quote }}
    removes: /
  vars:
    folder: "{{ dht_found.folders[item.path].real }}"
  loop: "{{ dht_shared }}"
  when: dht_found.folders[item.path].owner is not none

# This deletes the keys and the settings. libdht0 stays, because other programs may use it.
- name: Purge the packages
  ansible.builtin.command:
    cmd: apt-get -qy -o DPkg::Lock::Timeout=60 purge {{ names | join(' ') }}
    removes: /
  environment: {DEBIAN_FRONTEND: noninteractive}
  vars:
    names: "{{ dht_found.packages | reject('==', 'libdht0') | list }}"
  when: names != []
  changed_when: true

- name: Remove the repository
  ansible.builtin.file:
    path: "{{ item }}"
    state: absent
  loop: [/etc/apt/sources.list.d/dht.list, /etc/apt/keyrings/dht.asc]
