# Adds Kafka's protocol over TLS to compose.yaml, tls.yaml and kafka.yaml, which must all be given
# before it. docs/install/containers.md
x-kafka-tls: &kafka-tls
  WARREN_KAFKA_LISTENERS_SSL_DEFAULT: "9093"
  WARREN_KAFKA_LISTENERS_SSL_EXTERNAL: "9095"

services:
  warren-1:
    environment:
      <<: *kafka-tls
      WARREN_KAFKA_ADVERTISED_LISTENERS_SSL_EXTERNAL: "${KAFKA_HOST:-localhost}:${KAFKA_TLS_PORT_1:-9192}"
    ports: ["${BIND_ADDRESS:-127.0.0.1}:${KAFKA_TLS_PORT_1:-9192}:9095"]
  warren-2:
    environment:
      <<: *kafka-tls
      WARREN_KAFKA_ADVERTISED_LISTENERS_SSL_EXTERNAL: "${KAFKA_HOST:-localhost}:${KAFKA_TLS_PORT_2:-9193}"
    ports: ["${BIND_ADDRESS:-127.0.0.1}:${KAFKA_TLS_PORT_2:-9193}:9095"]
  warren-3:
    environment:
      <<: *kafka-tls
      WARREN_KAFKA_ADVERTISED_LISTENERS_SSL_EXTERNAL: "${KAFKA_HOST:-localhost}:${KAFKA_TLS_PORT_3:-9194}"
    ports: ["${BIND_ADDRESS:-127.0.0.1}:${KAFKA_TLS_PORT_3:-9194}:9095"]
