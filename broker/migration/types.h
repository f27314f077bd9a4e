// The types and helpers that this folder uses throughout. Most come from the libraries below it.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <utility>

#include "broker/amqp_client/uri.h"
#include "broker/json/fields.h"
#include "broker/shovel/outcome.h"

namespace warren::migration {

namespace json = boost::json;

using json_util::count_at;
using json_util::flag_at;
using json_util::items_of;
using json_util::member;
using json_util::parsed;
using json_util::text_at;

using amqp_client::Account;
using amqp_client::escaped;
using amqp_client::Uri;

using shovel::fault;
using shovel::Outcome;
using shovel::without_value;

using QueueName = std::pair<std::string, std::string>;  // vhost and name

// "1 queue" or "2 queues". `many` is needed only if it is not `one` with an s.
inline std::string quantity(std::uint64_t count, std::string_view one, std::string_view many = {}) {
  if (count == 1) return fmt::format("1 {}", one);
  return many.empty() ? fmt::format("{} {}s", count, one) : fmt::format("{} {}", count, many);
}

}  // namespace warren::migration
