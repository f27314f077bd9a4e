# Adds MQTT and STOMP, also over WebSocket, to compose.yaml. docs/production/plugins.md
#
#   docker compose -f deploy/compose/compose.yaml -f deploy/compose/plugins.yaml up --detach
x-plugins: &plugins
  RABBITMQ_ENABLED_PLUGINS: ${PLUGINS:-rabbitmq_web_mqtt,rabbitmq_web_stomp}

services:
  warren-1:
    environment: *plugins
    ports:
      - "${BIND_ADDRESS:-127.0.0.1}:${MQTT_PORT_1:-1883}:1883"
      - "${BIND_ADDRESS:-127.0.0.1}:${STOMP_PORT_1:-61613}:61613"
      - "${BIND_ADDRESS:-127.0.0.1}:${WEB_MQTT_PORT_1:-15775}:15675"
      - "${BIND_ADDRESS:-127.0.0.1}:${WEB_STOMP_PORT_1:-15875}:15674"
  warren-2:
    environment: *plugins
    ports:
      - "${BIND_ADDRESS:-127.0.0.1}:${MQTT_PORT_2:-1884}:1883"
      - "${BIND_ADDRESS:-127.0.0.1}:${STOMP_PORT_2:-61614}:61613"
      - "${BIND_ADDRESS:-127.0.0.1}:${WEB_MQTT_PORT_2:-15776}:15675"
      - "${BIND_ADDRESS:-127.0.0.1}:${WEB_STOMP_PORT_2:-15876}:15674"
  warren-3:
    environment: *plugins
    ports:
      - "${BIND_ADDRESS:-127.0.0.1}:${MQTT_PORT_3:-1885}:1883"
      - "${BIND_ADDRESS:-127.0.0.1}:${STOMP_PORT_3:-61615}:61613"
      - "${BIND_ADDRESS:-127.0.0.1}:${WEB_MQTT_PORT_3:-15777}:15675"
      - "${BIND_ADDRESS:-127.0.0.1}:${WEB_STOMP_PORT_3:-15877}:15674"
