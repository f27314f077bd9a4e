// Answers the HTTP request that opens a WebSocket connection. No extension is negotiated. Pure: any
// thread. Source: RFC 6455 §4.2, §10.2.
#pragma once

#include <cstddef>
#include <expected>
#include <string>
#include <string_view>
#include <vector>

#include "broker/base/clock.h"
#include "broker/net/connection_info.h"
#include "broker/net/websocket/frame_format.h"

namespace warren::net::websocket {

// Browsers send all cookies of the host with the request.
inline constexpr std::size_t max_request_bytes = 16384;
inline constexpr std::string_view end_of_request = "\r\n\r\n";

struct Options {
  std::string path = "/ws";
  std::vector<std::string> subprotocols;  // in order of preference
  bool requires_subprotocol = false;
  std::vector<std::string> allowed_origins;  // empty: pages of any origin may connect
  bool uses_http_authorization = false;
  Messages messages = Messages::unaligned;
  Milliseconds request_timeout{10'000};
};

struct Accepted {
  std::string response;
  ConnectionInfo info;  // replaces that of the transport
};

struct Refused {
  std::string response, reason;
};

// Call it once `request` contains end_of_request, or exceeds max_request_bytes.
std::expected<Accepted, Refused> answer_upgrade(std::string_view request, const Options& options,
                                                ConnectionInfo transport);

}  // namespace warren::net::websocket
