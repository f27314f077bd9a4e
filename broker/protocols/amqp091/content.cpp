#include "broker/protocols/amqp091/content.h"

#include <fmt/format.h>

#include <charconv>
#include <cstring>
#include <memory>
#include <optional>

#include "broker/amqp_codec/table.h"
#include "broker/queue_group/header_keys.h"

namespace warren::amqp091 {

namespace {

constexpr std::size_t copied_body_limit = 16 * 1024;
constexpr std::int64_t ttl_limit_ms = 315'360'000'000;  // ten years

// A large body's own buffer beside the rest.
struct Parts {
  Bytes body;
  std::unique_ptr<char[]> rest;
};

// Copies `part` to `to` and moves that on.
std::string_view place(char*& to, std::string_view part) {
  if (part.empty()) return {};
  std::memcpy(to, part.data(), part.size());
  std::string_view placed(to, part.size());
  to += part.size();
  return placed;
}

Error bad_expiration(std::string_view text, std::string_view why) {
  return {ReplyCode::precondition_failed, fmt::format("invalid expiration '{}': {}", text, why)};
}

}  // namespace

queue::Content make_content(const amqp::PublishedMessage& message, std::string_view properties) {
  queue::Content content;
  const std::size_t envelope =
      message.exchange.size() + message.routing_key.size() + properties.size();
  char* to = nullptr;
  if (message.body.size() <= copied_body_limit) {
    auto buffer = std::make_shared_for_overwrite<char[]>(envelope + message.body.size());
    to = buffer.get();
    content.owner = std::move(buffer);
  } else {
    auto parts = std::make_shared<Parts>();
    parts->body = message.body;
    parts->rest = std::make_unique_for_overwrite<char[]>(envelope);
    to = parts->rest.get();
    content.body = parts->body.view();
    content.owner = std::move(parts);
  }
  content.exchange = place(to, message.exchange);
  content.routing_key = place(to, message.routing_key);
  content.properties = place(to, properties);
  if (content.body.empty()) content.body = place(to, message.body.view());
  return content;
}

queue::Content whole_content(const amqp::PublishedMessage& message, const queue::Content& end,
                             const std::vector<Bytes>& pieces) {
  std::string body;
  for (const Bytes& piece : pieces)
    body += piece.view();
  body += message.body.view();
  amqp::PublishedMessage whole = message;
  whole.body = Bytes(std::move(body));
  queue::Content content = make_content(whole, end.properties);
  content.has_bcc = end.has_bcc;
  return content;
}

amqp::PublishedMessage message_of(const HeldPublish& held) {
  amqp::PublishedMessage message;
  message.exchange = held.content.exchange;
  message.routing_key = held.content.routing_key;
  message.mandatory = held.mandatory;
  message.raw_properties = held.content.properties;
  message.properties = amqp::scan_properties(held.content.properties).value();
  message.body = Bytes(held.content.owner, held.content.body);
  return message;
}

Result<std::optional<std::uint64_t>> ttl_of(const amqp::PropertyScan& properties) {
  if (!properties.expiration) return std::nullopt;
  const std::string_view text = *properties.expiration;
  const bool plus = text.size() > 1 && text[0] == '+' && text[1] != '-';
  std::int64_t value = 0;
  auto [end, fault] = std::from_chars(text.data() + plus, text.data() + text.size(), value);
  if (fault == std::errc::result_out_of_range)
    return std::unexpected(
        bad_expiration(text, fmt::format("{{value_too_large,{}}}", text.substr(plus))));
  if (fault != std::errc{}) return std::unexpected(bad_expiration(text, "no_integer"));
  if (end != text.data() + text.size()) {
    const std::string_view left(end, text.data() + text.size());
    return std::unexpected(bad_expiration(text, fmt::format("{{leftover_string,\"{}\"}}", left)));
  }
  if (value < 0)
    return std::unexpected(bad_expiration(text, fmt::format("{{value_negative,{}}}", value)));
  if (value > ttl_limit_ms)
    return std::unexpected(bad_expiration(text, fmt::format("{{value_too_large,{}}}", value)));
  return static_cast<std::uint64_t>(value);
}

// A value of any type, by what it prints as.
queue::DuplicateKey duplicate_key_of(const amqp::PropertyScan& properties) {
  if (!properties.has_duplicate_key) return {};
  const amqp::FieldTable table = amqp::headers_of(properties);
  const amqp::FieldValue* value = table.find("x-deduplication-header");
  if (value == nullptr) value = table.find("x-message-deduplication");
  return replica::key_of_text(amqp::to_string(*value));
}

}  // namespace warren::amqp091
