# Three servers on this machine. Before it, in this folder:
# [ -s cluster.key ] || docker run --rm --entrypoint dhtctl dht keygen > cluster.key
# chmod 644 cluster.key
x-server: &server
  image: dht
  restart: unless-stopped
  secrets: [cluster.key]
  command: >-
    --set listen.address=eth0 --set cluster.seeds=dht1,dht2,dht3
    --set cluster.key_file=/run/secrets/cluster.key
services:
  dht1:
    <<: *server
    networks: { dht: { ipv4_address: 172.30.84.11 } }
    volumes: ["dht1:/var/lib/dht"]
  dht2:
    <<: *server
    networks: { dht: { ipv4_address: 172.30.84.12 } }
    volumes: ["dht2:/var/lib/dht"]
  dht3:
    <<: *server
    networks: { dht: { ipv4_address: 172.30.84.13 } }
    volumes: ["dht3:/var/lib/dht"]
volumes: { dht1: {}, dht2: {}, dht3: {} }
networks:
  dht: { ipam: { config: [{ subnet: 172.30.84.0/24 }] } }
secrets:
  cluster.key: { file: ./cluster.key }
