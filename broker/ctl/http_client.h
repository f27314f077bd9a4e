// One request to a node's HTTP API, blocking, with a deadline: by the node's own socket, which
// needs no login, where there is one, or else by TCP. warrenctl's only transport.
#pragma once

#include <boost/json/value.hpp>
#include <chrono>
#include <cstdint>
#include <expected>
#include <optional>
#include <string>
#include <vector>

#include "broker/tls/client_options.h"

namespace warren::ctl {

struct Target {
  std::string host = "127.0.0.1";
  std::uint16_t port = 15672;
  std::string user = "guest";
  std::string password = "guest";
  std::string
      data_dir;  // of the node, where it may have a socket (config/local_socket.h); or empty
  std::optional<tls::ClientOptions> tls;  // set for HTTPS
  std::string token{};                    // if set, it is sent instead of the user and the password
  bool is_socket_only = false;            // another node may be listening at the default address
  std::string text() const;               // "127.0.0.1:15672"
};

struct Reply {
  unsigned status = 0;
  boost::json::value body;                 // null when it is not JSON
  std::vector<std::string> warnings = {};  // what the node has left out
  std::string bytes = {};                  // the unparsed body
};

struct Call {
  std::string method = "GET";
  std::string path;
  std::string body;  // JSON
};

inline constexpr char too_late[] = "no answer in time";

// An error says what could not be done and why: nobody listens, or it ends in `too_late`.
std::expected<Reply, std::string> ask(const Target& target, const Call& call,
                                      std::chrono::milliseconds timeout);
std::expected<Reply, std::string> get(const Target& target, const std::string& path,
                                      std::chrono::milliseconds timeout);

bool takes_connections(const std::string& host, std::uint16_t port,
                       std::chrono::milliseconds timeout);

// For a path segment: everything but letters, digits, "-", "_", "." and "~" escaped.
std::string escape(const std::string& segment);

}  // namespace warren::ctl
