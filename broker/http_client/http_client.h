// Client: blocking HTTP/1.1 and HTTPS requests through libcurl, with connections that are kept
// between requests. It follows no redirect, decodes no compression and raises no signal. Any thread
// but a reactor's, one at a time.
#pragma once

#include <cstddef>
#include <cstdint>
#include <expected>
#include <optional>
#include <stop_token>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "broker/base/clock.h"
#include "broker/tls/client_options.h"

namespace warren::http_client {

using Headers = std::vector<std::pair<std::string, std::string>>;

// AWS Signature Version 4, which covers all of the request's headers. For libcurl 7.88, the caller
// sets x-amz-content-sha256, and gives an encoded path, and a query that is encoded and sorted and
// has "=" in each parameter. A session's token goes into x-amz-security-token.
struct AwsSigning {
  std::string region, service;
  std::string access_key_id, secret_access_key;
};

struct Request {
  std::string method = "GET";
  std::string url;        // http or https, encoded; its path is sent as it is
  Headers headers;        // Host, User-Agent and Content-Length are added unless they are here
  std::string_view body;  // for POST and PUT; it is not copied
  std::optional<AwsSigning> signing;
  Milliseconds timeout{60'000};          // for everything, including the lookup of the host
  Milliseconds connect_timeout{10'000};  // for the lookup, the connection and the TLS handshake
  // The request fails after so long below 1 KiB/s. Zero: no limit. Whole seconds, rounded up.
  Milliseconds stall_timeout{0};
  std::size_t max_response_bytes = 1 << 20;  // of the body
  std::vector<std::string> addresses;        // the host's IP addresses; empty: it is looked up
};

struct Response {
  // The value of the first header with this name, which must be in lower case.
  std::optional<std::string_view> header(std::string_view name) const;

  unsigned status = 0;
  Headers headers;  // with names in lower case
  std::string body;
};

struct Failure {
  enum class Kind : std::uint8_t {
    invalid,  // the request or the TLS files: repeating it does not help
    resolve,
    connect,
    tls,  // the handshake, including the verification of the server
    transfer,
    timeout,
    too_large,
    cancelled
  };
  Kind kind = Kind::invalid;
  std::string text;  // without the URL, and without secrets
};

// A response with any status is a value.
using Outcome = std::expected<Response, Failure>;

struct Options {
  tls::ClientOptions tls;            // changed files are read again for new connections
  bool use_proxy_variables = false;  // http_proxy, https_proxy, all_proxy and no_proxy
};

class Client {
 public:
  explicit Client(Options options = {});
  ~Client();
  Client(const Client&) = delete;
  Client& operator=(const Client&) = delete;

  // A stop, which any thread may request, ends the call at once, even during a lookup. If a kept
  // connection turns out to be closed, the request is repeated on a new one.
  Outcome send(const Request& request, const std::stop_token& stop = {});

 private:
  const Options options_;
  void* const multi_;  // libcurl's CURLM, which holds the connections
};

}  // namespace warren::http_client
