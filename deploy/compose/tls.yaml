# Adds TLS between the nodes, AMQPS and HTTPS to compose.yaml. docs/install/containers.md
#
#   docker compose -f deploy/compose/compose.yaml -f deploy/compose/tls.yaml up --detach
#
# The folders nodes/ and server/ each hold tls.crt, tls.key and ca.crt, like a Secret of
# cert-manager. They are created at the first start, unless TLS_DIRECTORY names your own.
x-tls: &tls
  depends_on:
    certificates: {condition: service_completed_successfully}
  volumes: ["${TLS_DIRECTORY:-tls}:/etc/warren-tls:ro"]
  environment:
    WARREN_CLUSTER_TLS: only
    WARREN_CLUSTER_TLS_CACERTFILE: /etc/warren-tls/nodes/ca.crt
    WARREN_CLUSTER_TLS_CERTFILE: /etc/warren-tls/nodes/tls.crt
    WARREN_CLUSTER_TLS_KEYFILE: /etc/warren-tls/nodes/tls.key
    WARREN_LISTENERS_SSL_DEFAULT: "5671"
    WARREN_SSL_OPTIONS_CERTFILE: /etc/warren-tls/server/tls.crt
    WARREN_SSL_OPTIONS_KEYFILE: /etc/warren-tls/server/tls.key
    WARREN_MANAGEMENT_TCP_PORT: "15672"
    WARREN_MANAGEMENT_SSL_PORT: "15671"
    WARREN_MANAGEMENT_SSL_CERTFILE: /etc/warren-tls/server/tls.crt
    WARREN_MANAGEMENT_SSL_KEYFILE: /etc/warren-tls/server/tls.key

services:
  certificates:
    image: ${WARREN_IMAGE:-warren}
    build:
      context: ../..
      dockerfile: deploy/Dockerfile
    network_mode: none
    read_only: true
    cap_drop: [ALL]
    healthcheck: {disable: true}
    # New volumes at these two paths belong to the image's user.
    volumes: ["ca:/var/lib/warren", "${TLS_DIRECTORY:-tls}:/run/warren"]
    command:
      - sh
      - -ec
      - |
        [ ! -e /run/warren/nodes/tls.key ] || exit 0
        warrenctl -q create_certificates warren-1,warren-2,warren-3
        cd certificates/warren-1
        mkdir -p /run/warren/server /run/warren/nodes
        cp client-ca.pem /run/warren/server/ca.crt
        cp server.pem /run/warren/server/tls.crt
        cp server.key /run/warren/server/tls.key
        cp node-ca.pem /run/warren/nodes/ca.crt
        cp node.pem /run/warren/nodes/tls.crt
        cp node.key /run/warren/nodes/tls.key

  warren-1:
    <<: *tls
    ports:
      - "${BIND_ADDRESS:-127.0.0.1}:${AMQPS_PORT_1:-5671}:5671"
      - "127.0.0.1:${HTTPS_PORT_1:-15671}:15671"

  warren-2:
    <<: *tls
    ports:
      - "${BIND_ADDRESS:-127.0.0.1}:${AMQPS_PORT_2:-5670}:5671"
      - "127.0.0.1:${HTTPS_PORT_2:-15670}:15671"

  warren-3:
    <<: *tls
    ports:
      - "${BIND_ADDRESS:-127.0.0.1}:${AMQPS_PORT_3:-5669}:5671"
      - "127.0.0.1:${HTTPS_PORT_3:-15669}:15671"

volumes:
  # The keys of the CAs, which no node can read.
  ca: {}
  tls: {}
