// A blocking HTTP/1.1 client that sends one request per connection. Any thread but a reactor's.
#pragma once

#include <chrono>
#include <cstdint>
#include <expected>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "broker/tls/client_options.h"

namespace warren::net {

using HttpHeaders = std::vector<std::pair<std::string, std::string>>;

struct HttpRequest {
  std::string method = "GET";
  std::string target;   // "/path?query"
  HttpHeaders headers;  // Connection and Content-Length are added
  std::string body;
  std::optional<tls::ClientOptions> tls;  // set for HTTPS
};

struct HttpResponse {
  unsigned status = 0;
  HttpHeaders headers;
  std::string body;
};

struct HttpError {
  enum class Stage : std::uint8_t { resolve, connect, transfer };
  Stage stage = Stage::resolve;
  bool timed_out = false;
  std::string message;
};

using HttpResult = std::expected<HttpResponse, HttpError>;

// The timeout covers connecting, sending and receiving, but not resolving the host name.
HttpResult send_over_tcp(const std::string& host, std::uint16_t port, const HttpRequest& request,
                         std::chrono::milliseconds timeout);
HttpResult send_over_unix_socket(const std::string& path, const HttpRequest& request,
                                 std::chrono::milliseconds timeout);

// Opens a TCP connection and closes it again.
bool can_connect(const std::string& host, std::uint16_t port, std::chrono::milliseconds timeout);

}  // namespace warren::net
