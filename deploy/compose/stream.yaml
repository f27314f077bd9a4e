# Adds RabbitMQ's stream protocol to compose.yaml. docs/install/containers.md
#
#   docker compose -f deploy/compose/compose.yaml -f deploy/compose/stream.yaml up --detach
#
# Clients connect to the addresses that the nodes advertise, so each node listens on the port that
# is published for it. STREAM_HOST is this machine's name as clients know it. For clients in the
# network `cluster`, set it to an empty value: the nodes then advertise their own names.
x-stream: &stream
  WARREN_STREAM_ENABLED: "true"
  WARREN_STREAM_ADVERTISED_HOST: ${STREAM_HOST-localhost}

services:
  warren-1:
    environment:
      <<: *stream
      WARREN_STREAM_LISTENERS_TCP_DEFAULT: "${STREAM_PORT_1:-5552}"
    ports: ["${BIND_ADDRESS:-127.0.0.1}:${STREAM_PORT_1:-5552}:${STREAM_PORT_1:-5552}"]
  warren-2:
    environment:
      <<: *stream
      WARREN_STREAM_LISTENERS_TCP_DEFAULT: "${STREAM_PORT_2:-5553}"
    ports: ["${BIND_ADDRESS:-127.0.0.1}:${STREAM_PORT_2:-5553}:${STREAM_PORT_2:-5553}"]
  warren-3:
    environment:
      <<: *stream
      WARREN_STREAM_LISTENERS_TCP_DEFAULT: "${STREAM_PORT_3:-5554}"
    ports: ["${BIND_ADDRESS:-127.0.0.1}:${STREAM_PORT_3:-5554}:${STREAM_PORT_3:-5554}"]
