#include "broker/shovel/transfer/refusal_risk.h"

#include <algorithm>

#include "broker/amqp_codec/properties.h"

namespace warren::shovel {

namespace {

// A destination that has accepted this many different names is assumed to accept any name.
constexpr std::size_t max_names = 64;

bool is_new(const auto& names, std::string_view name) {
  return names.size() < max_names && !names.contains(name);
}

}  // namespace

bool RefusalRisk::may_publish(const Message& message, std::size_t unconfirmed) {
  if (last_was_risky_ && unconfirmed > 0) return false;
  const auto user_id = message.may_have_user_id
                           ? amqp::scan_properties(message.properties).value().user_id
                           : std::nullopt;
  const bool has_new_user = user_id && is_new(user_ids_, *user_id);
  const bool has_new_exchange = is_new(exchanges_, message.exchange);
  const bool is_risky = has_new_user || has_new_exchange || message.body.size() > largest_body_ ||
                        message.properties.size() > largest_properties_;
  if (is_risky && unconfirmed > 0) return false;
  if (has_new_user) user_ids_.emplace(*user_id);
  if (has_new_exchange) exchanges_.insert(message.exchange);
  largest_body_ = std::max(largest_body_, message.body.size());
  largest_properties_ = std::max<std::uint64_t>(largest_properties_, message.properties.size());
  last_was_risky_ = is_risky;
  return true;
}

}  // namespace warren::shovel
