# Adds the stream protocol over TLS to compose.yaml, tls.yaml and stream.yaml, which must all be
# given before it. docs/install/containers.md
services:
  warren-1:
    environment:
      WARREN_STREAM_LISTENERS_SSL_DEFAULT: "${STREAM_TLS_PORT_1:-5551}"
    ports: ["${BIND_ADDRESS:-127.0.0.1}:${STREAM_TLS_PORT_1:-5551}:${STREAM_TLS_PORT_1:-5551}"]
  warren-2:
    environment:
      WARREN_STREAM_LISTENERS_SSL_DEFAULT: "${STREAM_TLS_PORT_2:-5550}"
    ports: ["${BIND_ADDRESS:-127.0.0.1}:${STREAM_TLS_PORT_2:-5550}:${STREAM_TLS_PORT_2:-5550}"]
  warren-3:
    environment:
      WARREN_STREAM_LISTENERS_SSL_DEFAULT: "${STREAM_TLS_PORT_3:-5549}"
    ports: ["${BIND_ADDRESS:-127.0.0.1}:${STREAM_TLS_PORT_3:-5549}:${STREAM_TLS_PORT_3:-5549}"]
