# Three nodes on one machine, for applications in the same Compose network: `connect('quorate://n1:7400,n2:7400,n3:7400')`, or
# redis://n1:7450. Port 7460 is Redis Cluster, with other keys. Prometheus there scrapes n1:7600, n2:7600 and n3:7600.
# For applications outside, add compose-ports.yaml.
x-node: &node
  image: quorate:0.13.0-dev
  # You build this image yourself. An image of that name in a registry would be somebody else's.
  pull_policy: never
  restart: unless-stopped
  # Stopping takes up to ten seconds, and two minutes more while copies are in transit (QUORATE_STOP_TIMEOUT).
  stop_grace_period: 150s

x-environment: &environment
  QUORATE_BOOTSTRAP: n1=n1:7500,n2=n2:7500,n3=n3:7500
  # No encryption and no authentication. This file publishes no port, so only this machine and the containers of this file's own
  # network reach the nodes.
  QUORATE_INSECURE_NETWORK: 'true'
  QUORATE_MAX_BYTES: 1GiB
  QUORATE_REDIS: 0.0.0.0:7450
  QUORATE_REDIS_CLUSTER: 0.0.0.0:7460

services:
  n1:
    <<: *node
    environment:
      <<: *environment
      QUORATE_ID: n1
      QUORATE_ADVERTISE: n1:7400
      QUORATE_PEER_ADVERTISE: n1:7500
    volumes: [n1:/data]
  n2:
    <<: *node
    environment:
      <<: *environment
      QUORATE_ID: n2
      QUORATE_ADVERTISE: n2:7400
      QUORATE_PEER_ADVERTISE: n2:7500
    volumes: [n2:/data]
  n3:
    <<: *node
    environment:
      <<: *environment
      QUORATE_ID: n3
      QUORATE_ADVERTISE: n3:7400
      QUORATE_PEER_ADVERTISE: n3:7500
    volumes: [n3:/data]

volumes:
  n1:
  n2:
  n3:
