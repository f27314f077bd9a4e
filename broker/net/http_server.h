// HttpServerStream: the server side of HTTP/1.1 framing (RFC 9112) on one Stream, for the HTTP API
// and the Prometheus endpoint. Its timeouts limit the time without progress, never the duration of
// a transfer. Owned by the connection; lives on its reactor.
#pragma once

#include <array>
#include <boost/asio/awaitable.hpp>
#include <cstddef>
#include <cstdint>
#include <expected>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "broker/base/clock.h"
#include "broker/net/browser_fields.h"
#include "broker/net/stream.h"

namespace warren::net {

struct RequestHead {
  std::string method;
  std::string target;                 // "/path?query", or "*" for OPTIONS
  std::string authorization, reason;  // the headers Authorization and X-Reason
  bool is_http_1_0 = false, keep_alive = false;
  bool has_body = false, expects_continue = false;
  std::optional<std::uint64_t> content_length;  // none: the body is chunked, or there is none
  BrowserFields browser = {};
};

// Why a request could not be read. The connection cannot be used for another one.
struct ReadError {
  unsigned status = 0;  // 0: the client disconnected, or had not begun a request
  std::string reason;
};

class HttpServerStream {
 public:
  struct Timeouts {
    Milliseconds read, write;
  };
  static constexpr std::size_t max_head_bytes = 16384;

  HttpServerStream(Stream stream, Timeouts timeouts);

  // Errors: 400, 408, 414, 431, 501, 505.
  boost::asio::awaitable<std::expected<RequestHead, ReadError>> read_head();
  // Appends some KiB to body(). True: the body is complete. The caller limits its size.
  // Errors: 400, 408.
  boost::asio::awaitable<std::expected<bool, ReadError>> read_body();
  // The body of the current request. REQUIRES: read_head() succeeded.
  std::string& body();

  // Both return false if the client has disconnected or has stopped reading.
  boost::asio::awaitable<bool> write(std::array<std::string_view, 3> parts);
  // One part of a body with "Transfer-Encoding: chunked". It may be empty.
  boost::asio::awaitable<bool> write_chunk(std::string_view data, bool last);

  // Ends the output, and discards input for a few seconds. Closing a socket with unread input
  // resets the connection, which can destroy the response before the client has read it.
  boost::asio::awaitable<void> linger();
  // Makes pending and later calls fail.
  void close();
  bool is_open() const;
  // True if either side has closed the connection.
  bool has_ended();

 private:
  struct State;
  const std::shared_ptr<State> state_;
};

// The status line, Date, Connection, `fields` and the empty line. Each field ends with CRLF.
std::string response_head(unsigned status, const RequestHead& request, std::string_view fields);

}  // namespace warren::net
