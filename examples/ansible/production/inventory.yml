# SPDX-License-Identifier: BSD-2-Clause
# One fleet. README.md lists the optional variables. A group or a host may have its own folders,
# followers and users.
dht:
  children:
    dht_servers:
      hosts:
        # dht_address is the IP address at which the other machines reach a server.
        server1: {ansible_host: 192.0.2.11, dht_address: 192.0.2.11, dht_followers: []}
        server2: {ansible_host: 192.0.2.12, dht_address: 192.0.2.12}
        server3: {ansible_host: 192.0.2.13, dht_address: 192.0.2.13}
    dht_members:
      hosts:
        member1: {ansible_host: 192.0.2.21}
    dht_removed:  # the playbook uninstalls dht from these machines
      hosts:
  vars:
    ansible_pipelining: true
    dht_repository: https://apt.example.org/dht
    dht_version: 1.5.0
    dht_network: 192.0.2.0/24  # or a list; these machines may download the shared files
    dht_port: 8470  # of the servers, for clients
    dht_wait: 10m  # for a server to be healthy
    dht_folders: [/srv/models]
    dht_followers:
      - channel: app@KEY
        folder: /srv/models/app
        options: [--keep, 3, --run, 'test -s "$DHT_RELEASE/config.json"']
