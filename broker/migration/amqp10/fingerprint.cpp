#include "broker/migration/amqp10/fingerprint.h"

#include <algorithm>
#include <boost/container_hash/hash.hpp>
#include <functional>
#include <optional>
#include <string_view>

#include "broker/amqp10_codec/basic_view.h"
#include "broker/amqp_codec/table.h"

namespace warren::migration {

namespace {

std::size_t hash_of_text(std::string_view text) {
  return std::hash<std::string_view>()(text);
}

template <typename T>
std::size_t hash_if_present(const std::optional<T>& value) {
  return value ? std::hash<T>()(*value) | 1 : 0;
}

// The broker changes or drops these in one view, or between two deliveries.
bool differs_between_views(std::string_view header) {
  constexpr auto names = std::to_array<std::string_view>(
      {"x-delivery-count", "x-acquired-count", "x-opt-rabbitmq-sent-time", "timestamp_in_ms",
       "x-reply-to-topic", "x-correlation-id", "x-exchange", "x-routing-key"});
  return header.starts_with("x-basic-") || std::ranges::count(names, header) > 0;
}

// One view may have a uuid in other letters.
std::optional<std::string_view> unless_uuid_in_capitals(std::optional<std::string_view> id) {
  const auto is_capital = [](char letter) { return letter >= 'A' && letter <= 'F'; };
  return id && id->starts_with("urn:uuid:") && std::ranges::any_of(*id, is_capital) ? std::nullopt
                                                                                    : id;
}

bool agree_if_present(std::size_t a, std::size_t b) {
  return a == 0 || b == 0 || a == b;
}

}  // namespace

Fingerprint::Fingerprint(const Message& message) {
  const amqp10::BasicView view = amqp10::read_basic_view(message.properties);
  const std::size_t body = hash_of_text(message.body.memory());
  boost::hash_combine(outline_, hash_of_text(message.exchange));
  boost::hash_combine(outline_, hash_of_text(message.routing_key));
  // RabbitMQ may encode such a body again.
  if (view.type != amqp10::encoded_body_type) boost::hash_combine(outline_, body);
  details_ = body + (view.persistent ? 1 : 0);
  std::optional<std::string_view> correlation = view.correlation_id;
  amqp::TableWalk headers(view.headers);
  for (amqp::TableWalk::RawField header; headers.next(header);) {
    if (!correlation && header.name == "x-correlation-id" &&
        (header.type == 'S' || header.type == 'x'))
      correlation = amqp::WireReader(header.value).long_string();
    if (header.type == 'A' || header.type == 'F' || differs_between_views(header.name)) continue;
    std::size_t field = hash_of_text(header.name);
    headers_.emplace_back(field + header.type, hash_of_text(header.value));
    boost::hash_combine(field, hash_of_text(header.value));
    details_ += field;  // the views have different orders
  }
  properties_ = {hash_if_present(unless_uuid_in_capitals(view.message_id)),
                 hash_if_present(unless_uuid_in_capitals(correlation)),
                 hash_if_present(view.content_type),
                 hash_if_present(view.content_encoding),
                 hash_if_present(view.priority),
                 hash_if_present(view.reply_to),
                 hash_if_present(view.expiration),
                 hash_if_present(view.timestamp),
                 hash_if_present(view.type),
                 hash_if_present(view.user_id),
                 hash_if_present(view.app_id)};
}

bool Fingerprint::resembles(const Fingerprint& other) const {
  // A table may repeat a name, and a conversion then keeps one of the values.
  const auto has_other_value = [&](const auto& header) {
    const auto has_name = [&](const auto& one) { return one.first == header.first; };
    return std::ranges::any_of(other.headers_, has_name) &&
           std::ranges::count(other.headers_, header) == 0 &&
           std::ranges::count_if(headers_, has_name) == 1;
  };
  return outline_ == other.outline_ && agree_if_present(properties_[0], other.properties_[0]) &&
         agree_if_present(properties_[1], other.properties_[1]) &&
         std::ranges::none_of(headers_, has_other_value);
}

bool Fingerprint::matches(const Fingerprint& other) const {
  return outline_ == other.outline_ && details_ == other.details_ &&
         std::ranges::equal(properties_, other.properties_, agree_if_present);
}

}  // namespace warren::migration
