#include "broker/protocols/amqp10/address.h"

#include <utility>
#include "broker/amqp10_codec/percent_encoding.h"

namespace warren::amqp10 {

namespace {

bool strip_address_prefix(std::string_view& text, std::string_view prefix) {
  if (!text.starts_with(prefix)) return false;
  text.remove_prefix(prefix.size());
  return true;
}

std::pair<std::string_view, std::string_view> split_at_slash(std::string_view text) {
  const std::size_t slash = text.find('/');
  if (slash == std::string_view::npos) return {text, {}};
  return {text.substr(0, slash), text.substr(slash + 1)};
}

std::optional<Address> make_address(Address::Kind kind, std::optional<std::string> exchange,
                                    std::optional<std::string> key) {
  if (!exchange || !key || exchange->size() > longest_address_part ||
      key->size() > longest_address_part)
    return std::nullopt;
  Address address{kind, *std::move(exchange), *std::move(key)};
  // The service drops line ends from a queue's name, but not from a routing key.
  if (address.is_queue() &&
      (address.key.empty() || address.key.find_first_of("\r\n") != std::string::npos))
    return std::nullopt;
  return address;
}

// Version 1 escapes only the slash.
std::optional<std::string> unescape_segment(std::string_view segment, JmsType type) {
  if (type == JmsType::none && segment.contains('/')) return std::nullopt;
  std::string text;
  while (!segment.empty()) {
    const bool is_slash = segment.starts_with("%2F");
    text += is_slash ? '/' : segment.front();
    segment.remove_prefix(is_slash ? 3 : 1);
  }
  return text;
}

std::optional<Address> old_exchange_address(std::string_view exchange, std::string_view key,
                                            JmsType type) {
  return make_address(key.empty() ? Address::Kind::exchange_by_subject : Address::Kind::exchange,
                      unescape_segment(exchange, type), unescape_segment(key, type));
}

std::optional<Address> parse_old_address(std::string_view text, JmsType type) {
  if (text == "/queue") return old_exchange_address("", "", type);
  if (strip_address_prefix(text, "/topic/"))
    return old_exchange_address(jms_topic_exchange, text, type);
  if (strip_address_prefix(text, "/exchange/")) {
    const auto [exchange, key] = split_at_slash(text);
    return old_exchange_address(exchange, key, type);
  }
  if (strip_address_prefix(text, "/amq/queue/"))
    return make_address(Address::Kind::queue, "", unescape_segment(text, type));
  if (!strip_address_prefix(text, "/queue/") && is_jms_topic(type))
    return make_address(Address::Kind::exchange, std::string(jms_topic_exchange),
                        std::string(text));
  // A temporary queue that is gone must not be created again.
  return make_address(
      type == JmsType::temporary_queue ? Address::Kind::queue : Address::Kind::declared_queue, "",
      unescape_segment(text, type));
}

}  // namespace

std::optional<Address> parse_message_address(std::string_view text) {
  if (strip_address_prefix(text, "/queues/"))
    return make_address(Address::Kind::queue, "", percent_decode(text));
  if (!strip_address_prefix(text, "/exchanges/")) return std::nullopt;
  const auto [exchange, key] = split_at_slash(text);
  if (exchange.empty() || exchange == "amq.default" || key.contains('/')) return std::nullopt;
  return make_address(Address::Kind::exchange, percent_decode(exchange), percent_decode(key));
}

std::optional<Address> parse_target_address(std::string_view text, JmsType type) {
  const bool is_new = text.starts_with("/queues/") || text.starts_with("/exchanges/");
  return is_new ? parse_message_address(text) : parse_old_address(text, type);
}

std::optional<Address> parse_source_address(std::string_view text, JmsType type) {
  if (text.starts_with("/exchanges/") && !is_jms_topic(type)) return std::nullopt;
  std::optional<Address> address = parse_target_address(text, type);
  if (address && !address->is_queue() && address->exchange.empty()) return std::nullopt;
  return address;
}

std::string address_of_queue(std::string_view name) {
  return "/queues/" + percent_encode(name);
}

std::string address_of_exchange(std::string_view name, std::string_view key) {
  return "/exchanges/" + percent_encode(name) + "/" + percent_encode(key);
}

}  // namespace warren::amqp10
