# SPDX-License-Identifier: BSD-2-Clause
# Your fleet. A group or a host may have its own dht_folders and dht_followers.
dht:
  children:
    dht_servers:
      hosts:
        # dht_address is where the other machines reach a server.
        server1: {ansible_host: 192.0.2.11, dht_address: 192.0.2.11, dht_followers: []}
        server2: {ansible_host: 192.0.2.12, dht_address: 192.0.2.12}
        server3: {ansible_host: 192.0.2.13, dht_address: 192.0.2.13}
    dht_members:
      hosts:
        member1: {ansible_host: 192.0.2.21}
  vars:
    ansible_pipelining: true
    dht_repository: https://apt.example.org/dht
    dht_version: 1.4.0
    dht_network: 192.0.2.0/24  # these machines may download the shared files
    dht_port: 8470  # of the servers, for clients
    dht_wait: 10m  # for a server to be healthy
    dht_folders: [/srv/models]
    dht_followers:
      - channel: app@KEY
        folder: /srv/models/app
        options: [--keep, 3, --run, 'test -s "$DHT_RELEASE/config.json"']
