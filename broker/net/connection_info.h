// ConnectionInfo: what the transport knows about a connection. A plain value: any thread.
#pragma once

#include <fmt/format.h>

#include <cstdint>
#include <memory>
#include <string>

#include "broker/net/websocket/frame_format.h"
#include "broker/tls/session_info.h"

namespace warren::net {

// All fields keep their defaults if the peer disconnected before they were read.
struct ConnectionInfo {
  std::string host, peer_host;  // IP addresses; for a Unix socket, its path and "localhost"
  std::uint16_t port = 0, peer_port = 0;
  bool loopback = false;       // the peer is on this machine
  bool peer_is_owner = false;  // a Unix socket whose peer runs as this process's user, or as root
  std::shared_ptr<const tls::SessionInfo> tls;  // null: the connection is not encrypted
  bool in_process = false;                      // the peer is a shovel of this node
  bool websocket = false;
  websocket::Messages websocket_messages{};
  std::string http_authorization{};  // of the WebSocket request, if the listener uses it
  std::uint16_t listener_port = 0;   // the same as `port`, unless a PROXY header has replaced that

  // The connection's name in RabbitMQ's format. All clients of a Unix socket have the same
  // addresses, so `key` distinguishes them.
  std::string name(std::uint64_t key) const {
    if (port == 0) return fmt::format("{}#{} -> {}", peer_host, key, host);
    return fmt::format("{}:{} -> {}:{}", peer_host, peer_port, host, port);
  }
};

}  // namespace warren::net
