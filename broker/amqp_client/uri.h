// Uri: a broker's address and the account to log in with. Pure: any thread.
// Source: RabbitMQ's AMQP URI specification; RFC 3986.
#pragma once

#include <cstdint>
#include <expected>
#include <optional>
#include <string>
#include <string_view>

#include "broker/tls/client_options.h"

namespace warren::amqp_client {

inline constexpr std::uint16_t default_port = 5672, default_tls_port = 5671;

struct Account {
  std::string user, password;
};

// A part that the text does not give is empty, or 0.
struct Uri {
  std::string host;  // an IPv6 address has no brackets
  std::uint16_t port = 0;
  Account account;
  std::optional<std::string> vhost;
  std::optional<tls::ClientOptions> tls;  // set for amqps:// and https://
  bool logs_in_by_certificate = false;    // with SASL EXTERNAL instead of the account
  std::string hostname, sasl;             // the query parameters of these names, for AMQP 1.0
  // "amqp://ann:p@ss/word@far" is a valid URI with the host "ss". Until a login has succeeded, the
  // host, port and vhost of such a URI may be parts of a password.
  bool may_show_password = false;

  std::string_view scheme() const { return tls ? "amqps" : "amqp"; }
  std::uint16_t port_or_default() const {
    return port != 0 ? port : tls ? default_tls_port : default_port;
  }
  // "amqp://host:5672/vhost", without the account.
  std::string redacted() const;
  // The address and `reason`, or neither if they may show the password.
  std::string connection_error(std::string_view reason) const;
};

// Parses by RFC 3986. `scheme` is "amqp" or "http", and also allows its form with TLS. Of the query
// only RabbitMQ's TLS and AMQP 1.0 parameters are read. An error never repeats the text, which may
// contain a password.
std::expected<Uri, std::string> parse_uri(std::string_view text, std::string_view scheme = "amqp");

// Parses the syntax of warren-perf's --uri, which is not RFC 3986: the vhost is everything after
// the first slash, the account is everything before the last @ ahead of it, and a % that starts no
// escape is literal. Each missing part comes from `defaults`. Only amqps:// has a query.
std::expected<Uri, std::string> parse_lenient_uri(std::string_view text, Uri defaults);

// Escapes the characters of the password that parse_uri() would take as delimiters, such as the /
// in a generated password. For URIs typed on a command line. A valid URI is returned unchanged.
std::string with_escaped_password(std::string_view text);

// Percent-encodes `name` as one segment of a path.
std::string escaped(std::string_view name);

}  // namespace warren::amqp_client
