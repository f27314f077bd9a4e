# Adds an S3 server with the bucket `warren` to compose.yaml. docs/install/containers.md
#
#   export COMPOSE_FILE=deploy/compose/compose.yaml:deploy/compose/archive.yaml
#   docker compose up --detach
#   docker compose exec warren-1 warrenctl await_startup
#   docker compose exec warren-1 warrenctl start_archive s3://warren/compose
#
# To undo a purge, restore the time before it on a spare node, and copy the queue back. Without
# UNTIL, the spare node gets the newest moment. Its ports are 5675 and 15675.
#
#   UNTIL=2027-01-05T09:30:00Z docker compose up --detach spare
#   docker compose exec spare warrenctl await_startup
#   docker compose exec spare warrenctl backup /var/lib/warren/backup
#   docker compose exec spare warrenctl --node warren-1:15672 restore --vhost / --queue orders /var/lib/warren/backup
#   docker compose rm --stop --force -v spare
#
# This bucket is for trying the archive. It is lost together with this machine, and every container
# in the network `cluster` can change it.
x-s3: &s3
  WARREN_S3_ENDPOINT: http://bucket:8333
  WARREN_S3_REGION: us-east-1
  AWS_ACCESS_KEY_ID: &key ${S3_ACCESS_KEY_ID:-warren}
  AWS_SECRET_ACCESS_KEY: &secret ${S3_SECRET_ACCESS_KEY:-warren-example}

x-client: &client
  image: ${WARREN_IMAGE:-warren}
  user: "5672:5672"
  networks: [cluster]
  read_only: true
  tmpfs: [/tmp]
  cap_drop: [ALL]
  security_opt: ["no-new-privileges:true"]

x-node: &node
  depends_on:
    create-bucket: {condition: service_completed_successfully}
  environment: *s3

services:
  bucket:
    image: ${BUCKET_IMAGE:-chrislusf/seaweedfs:4.18}
    command: [mini, -dir=/data, -ip=bucket, -webdav=false, -admin.ui=false]
    hostname: bucket
    restart: unless-stopped
    environment: {AWS_ACCESS_KEY_ID: *key, AWS_SECRET_ACCESS_KEY: *secret}
    networks: [cluster]
    volumes: ["bucket:/data"]

  create-bucket:
    <<: *client
    depends_on: [bucket]
    environment: *s3
    healthcheck: {disable: true}
    command:
      - sh
      - -c
      - |
        bucket() {
          curl --fail --silent --show-error --max-time 10 --aws-sigv4 aws:amz:us-east-1:s3 \
            --user "$$AWS_ACCESS_KEY_ID:$$AWS_SECRET_ACCESS_KEY" \
            --header x-amz-content-sha256:UNSIGNED-PAYLOAD "$$@" "$$WARREN_S3_ENDPOINT/warren"
        }
        for _ in $$(seq 60); do
          if bucket --head || bucket --request PUT; then exit 0; fi
          sleep 1
        done
        exit 1

  warren-1: *node
  warren-2: *node
  warren-3: *node

  # A cluster of its own. It starts only if it is named, and its volume is removed with it.
  spare:
    <<: [*client, *node]
    profiles: [spare]
    hostname: spare
    environment: {<<: *s3, UNTIL: "${UNTIL:-}"}
    stop_grace_period: 30s
    command:
      - sh
      - -c
      - exec docker-entrypoint.sh --restore-archive s3://warren/compose $${UNTIL:+--until "$$UNTIL"}
    ports:
      - "127.0.0.1:${AMQP_PORT_SPARE:-5675}:5672"
      - "127.0.0.1:${HTTP_PORT_SPARE:-15675}:15672"

volumes:
  bucket: {}
