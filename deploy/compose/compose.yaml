# Three nodes on one machine, each with a volume of its own. docs/install/containers.md
#
#   docker compose -f deploy/compose/compose.yaml up --detach
#
# They need each other only to found the cluster, so they start in any order. Client ports are 5672,
# 5673 and 5674. All ports are published on 127.0.0.1, because the default login is guest/guest.
# BIND_ADDRESS=0.0.0.0 opens those of the messaging protocols to other machines: set
# WARREN_DEFAULT_USER and WARREN_DEFAULT_PASS with it, before the first start.
x-node: &node
  image: ${WARREN_IMAGE:-warren}
  # An image that is built from Warren's would start as root.
  user: "5672:5672"
  # Not after `docker kill` or `stop`: who did that wants it down.
  restart: unless-stopped
  # 10 s to hand over leaderships and close connections (warren.shutdown_timeout_ms), and some room.
  stop_grace_period: 30s
  networks: [cluster]
  read_only: true
  tmpfs: [/tmp]
  cap_drop: [ALL]
  security_opt: ["no-new-privileges:true"]
  logging:
    driver: json-file
    options: {max-size: 50m, max-file: "3"}

x-settings: &settings
  WARREN_CLUSTER_NAME: ${WARREN_CLUSTER_NAME:-compose}
  WARREN_CLUSTER_FORMATION_CLASSIC_CONFIG_NODES_1: warren@warren-1
  WARREN_CLUSTER_FORMATION_CLASSIC_CONFIG_NODES_2: warren@warren-2
  WARREN_CLUSTER_FORMATION_CLASSIC_CONFIG_NODES_3: warren@warren-3
  WARREN_DEFAULT_USER: ${WARREN_DEFAULT_USER:-guest}
  WARREN_DEFAULT_PASS: ${WARREN_DEFAULT_PASS:-guest}
  WARREN_DEFAULT_VHOST: ${WARREN_DEFAULT_VHOST:-/}

services:
  warren-1:
    <<: *node
    # For all nodes: concurrent builds of one image fail on some engines.
    build:
      context: ../..
      dockerfile: deploy/Dockerfile
    hostname: warren-1
    environment: {<<: *settings, WARREN_NODE_NAME: warren@warren-1}
    ports:
      - "${BIND_ADDRESS:-127.0.0.1}:${AMQP_PORT_1:-5672}:5672"
      - "127.0.0.1:${HTTP_PORT_1:-15672}:15672"
      - "127.0.0.1:${METRICS_PORT_1:-15692}:15692"
    volumes: ["data-1:/var/lib/warren", "secret:/run/warren"]

  warren-2:
    <<: *node
    hostname: warren-2
    environment: {<<: *settings, WARREN_NODE_NAME: warren@warren-2}
    ports:
      - "${BIND_ADDRESS:-127.0.0.1}:${AMQP_PORT_2:-5673}:5672"
      - "127.0.0.1:${HTTP_PORT_2:-15673}:15672"
      - "127.0.0.1:${METRICS_PORT_2:-15693}:15692"
    volumes: ["data-2:/var/lib/warren", "secret:/run/warren"]

  warren-3:
    <<: *node
    hostname: warren-3
    environment: {<<: *settings, WARREN_NODE_NAME: warren@warren-3}
    ports:
      - "${BIND_ADDRESS:-127.0.0.1}:${AMQP_PORT_3:-5674}:5672"
      - "127.0.0.1:${HTTP_PORT_3:-15674}:15672"
      - "127.0.0.1:${METRICS_PORT_3:-15694}:15692"
    volumes: ["data-3:/var/lib/warren", "secret:/run/warren"]

networks:
  cluster: {}

volumes:
  data-1: {}
  data-2: {}
  data-3: {}
  # cluster.secret, made by the first node that starts.
  secret: {}
