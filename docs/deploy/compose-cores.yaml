# Two nodes on this machine, which is one of three. Run it on each machine, beside that machine's quorate.env:
#   docker compose --file compose-cores.yaml --env-file quorate.env up --detach
# For another node, copy a service and its volume with the next number.
x-node: &node
  image: quorate:0.13.0-dev
  # You build this image yourself. An image of that name in a registry would be somebody else's.
  pull_policy: never
  restart: unless-stopped
  # Other machines reach the nodes at this machine's address, without mapped ports.
  network_mode: host
  env_file: quorate.env
  # The node reads this limit and stays below it. Divide 80 % of the machine's memory by its nodes: this is for two nodes and 8 GB.
  mem_limit: 3g
  # Each client has a connection.
  ulimits: { nofile: 65536 }
  # Stopping takes up to ten seconds, and two minutes more while copies are in transit (QUORATE_STOP_TIMEOUT).
  stop_grace_period: 150s

services:
  node-01:
    <<: *node
    environment:
      QUORATE_ID: ${MACHINE:?}-01
      QUORATE_LABELS: host=${MACHINE:?}
      QUORATE_LISTEN: ${ADDRESS:?}:7401
      QUORATE_PEER_LISTEN: ${ADDRESS:?}:7501
      QUORATE_HTTP: ${ADDRESS:?}:7601
      QUORATE_REDIS: ${ADDRESS:?}:7701
      QUORATE_REDIS_CLUSTER: ${ADDRESS:?}:7801
    volumes: [node-01:/data]
  node-02:
    <<: *node
    environment:
      QUORATE_ID: ${MACHINE:?}-02
      QUORATE_LABELS: host=${MACHINE:?}
      QUORATE_LISTEN: ${ADDRESS:?}:7402
      QUORATE_PEER_LISTEN: ${ADDRESS:?}:7502
      QUORATE_HTTP: ${ADDRESS:?}:7602
      QUORATE_REDIS: ${ADDRESS:?}:7702
      QUORATE_REDIS_CLUSTER: ${ADDRESS:?}:7802
    volumes: [node-02:/data]

volumes:
  node-01:
  node-02:
