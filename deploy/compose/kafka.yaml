# Adds Kafka's protocol to compose.yaml. docs/install/containers.md
#
#   docker compose -f deploy/compose/compose.yaml -f deploy/compose/kafka.yaml up --detach
#
# Clients connect to the addresses that the nodes advertise, so each node has two listeners. Clients
# in the network `cluster` use warren-1:9092, and all others the published ports. KAFKA_HOST is this
# machine's name as those know it. Clients on other machines also need BIND_ADDRESS.
x-kafka: &kafka
  WARREN_KAFKA_ENABLED: "true"
  WARREN_KAFKA_LISTENERS_TCP_DEFAULT: "9092"
  WARREN_KAFKA_LISTENERS_TCP_EXTERNAL: "9094"

services:
  warren-1:
    environment:
      <<: *kafka
      WARREN_KAFKA_ADVERTISED_LISTENERS_TCP_EXTERNAL: "${KAFKA_HOST:-localhost}:${KAFKA_PORT_1:-9092}"
    ports: ["${BIND_ADDRESS:-127.0.0.1}:${KAFKA_PORT_1:-9092}:9094"]
  warren-2:
    environment:
      <<: *kafka
      WARREN_KAFKA_ADVERTISED_LISTENERS_TCP_EXTERNAL: "${KAFKA_HOST:-localhost}:${KAFKA_PORT_2:-9093}"
    ports: ["${BIND_ADDRESS:-127.0.0.1}:${KAFKA_PORT_2:-9093}:9094"]
  warren-3:
    environment:
      <<: *kafka
      WARREN_KAFKA_ADVERTISED_LISTENERS_TCP_EXTERNAL: "${KAFKA_HOST:-localhost}:${KAFKA_PORT_3:-9094}"
    ports: ["${BIND_ADDRESS:-127.0.0.1}:${KAFKA_PORT_3:-9094}:9094"]
