// Uri: where a broker listens, and who logs in there. Pure: any thread.
// Source: RabbitMQ's AMQP URI specification.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "broker/shovel/outcome.h"

namespace warren::shovel {

struct Account {
  std::string user, password;
};

struct Uri {
  std::string host;                  // empty: this broker
  std::uint16_t port = 0;            // 0: not given
  Account account;                   // no user: not given
  std::optional<std::string> vhost;  // none: not given

  // "amqp://host:5672/vhost", without the account.
  std::string shown() const;
};

inline constexpr std::uint16_t amqp_port = 5672;

// `scheme`: "amqp" or "http". An error never repeats the text, which may hold a password.
Outcome<Uri> parse_uri(std::string_view text, std::string_view scheme = "amqp");

// As one segment of a path.
std::string escaped(std::string_view name);

}  // namespace warren::shovel
