# Publishes the nodes of compose.yaml to applications on this machine, at the addresses of `quorate dev`:
#   docker compose --file compose.yaml --file compose-ports.yaml up --detach
# For other machines of a private network, set ADDRESS to this machine's address in that network. Everybody there can then read
# and write all data.
x-environment: &environment
  QUORATE_REDIS_ADVERTISE: n1=${ADDRESS:-127.0.0.1}:7475,n2=${ADDRESS:-127.0.0.1}:7476,n3=${ADDRESS:-127.0.0.1}:7477

services:
  n1:
    environment:
      <<: *environment
      QUORATE_ADVERTISE: ${ADDRESS:-127.0.0.1}:7400
    ports:
      - ${ADDRESS:-127.0.0.1}:7400:7400
      - ${ADDRESS:-127.0.0.1}:7450:7450
      - ${ADDRESS:-127.0.0.1}:7475:7460
      - ${ADDRESS:-127.0.0.1}:7600:7600
  n2:
    environment:
      <<: *environment
      QUORATE_ADVERTISE: ${ADDRESS:-127.0.0.1}:7401
    ports:
      - ${ADDRESS:-127.0.0.1}:7401:7400
      - ${ADDRESS:-127.0.0.1}:7451:7450
      - ${ADDRESS:-127.0.0.1}:7476:7460
      - ${ADDRESS:-127.0.0.1}:7601:7600
  n3:
    environment:
      <<: *environment
      QUORATE_ADVERTISE: ${ADDRESS:-127.0.0.1}:7402
    ports:
      - ${ADDRESS:-127.0.0.1}:7402:7400
      - ${ADDRESS:-127.0.0.1}:7452:7450
      - ${ADDRESS:-127.0.0.1}:7477:7460
      - ${ADDRESS:-127.0.0.1}:7602:7600
