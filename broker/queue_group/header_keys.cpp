#include "broker/queue_group/header_keys.h"

#include <fmt/format.h>
#include <openssl/sha.h>

#include <algorithm>
#include <array>
#include <string>

#define XXH_INLINE_ALL
#include <xxhash.h>

#include "broker/amqp10_codec/basic_view.h"
#include "broker/amqp_codec/properties.h"
#include "broker/amqp_codec/table.h"
#include "broker/base/codec.h"
#include "broker/queue/stream/stream_index.h"

namespace warren::queue_group {

namespace {

queue::DuplicateKey key_of_value(const amqp::TableWalk::RawField& field) {
  constexpr std::size_t length = 4;  // before the octets of a string
  if (field.type == 'V') return {};
  if (field.type == 'S' || field.type == 'x') return key_of_text(field.value.substr(length));
  if (const auto number = amqp::integer_of(field)) return key_of_text(std::to_string(*number));
  // No string begins so by chance.
  return key_of_text(std::string("\0value", 6).append(1, field.type).append(field.value));
}

// SHA-256 would cost as much as the rest of an enqueue, and a collision does no harm here.
queue::OrderKey order_key_of_bytes(std::string_view bytes) {
  return queue::OrderKey(std::max<std::uint64_t>(XXH3_64bits(bytes.data(), bytes.size()), 1));
}

queue::OrderKey order_key_of_header(std::string_view headers, std::string_view name) {
  constexpr std::size_t length_bytes = 4;
  amqp::TableWalk walk(headers);
  for (amqp::TableWalk::RawField field; walk.next(field);) {
    if (field.name != name) continue;
    if (field.type == 'V') break;
    if (field.type == 'S' || field.type == 'x')
      return order_key_of_bytes(field.value.substr(length_bytes));
    if (const auto number = amqp::integer_of(field))
      return order_key_of_bytes(fmt::format_int(*number).c_str());
    return order_key_of_bytes(field.value);
  }
  return {};
}

// The 0-9-1 properties have it as `app_id`, unless it is too long for that.
std::string_view group_id_of(const amqp10::BasicView& view, std::string_view native) {
  if (view.app_id || !amqp10::is_amqp10_native(native)) return view.app_id.value_or("");
  constexpr int fields_before_group_id = 10;
  amqp10::Items fields = amqp10::split_native(native).properties.described().items();
  for (int i = 0; i < fields_before_group_id; ++i)
    fields.next();
  return fields.next().as_text().value_or("");
}

}  // namespace

queue::DuplicateKey key_of_text(std::string_view text) {
  std::array<unsigned char, SHA256_DIGEST_LENGTH> hash{};
  SHA256(reinterpret_cast<const unsigned char*>(text.data()), text.size(), hash.data());
  ByteReader in(std::string_view(reinterpret_cast<const char*>(hash.data()), hash.size()));
  const std::uint64_t high = in.u64_be();
  return {high, in.u64_be()};
}

queue::DuplicateKey PropertyKeys::key_of(std::string_view header) const {
  const auto scan = amqp::scan_properties(properties_);
  if (!scan || !scan->headers) return {};
  amqp::TableWalk walk(*scan->headers);
  amqp::TableWalk::RawField field;
  while (walk.next(field))
    if (field.name == header) return key_of_value(field);
  return {};
}

std::string_view PropertyKeys::index_key(const queue::StreamIndex& index) const {
  return index.key_of(native_);
}

queue::OrderKey PropertyKeys::order_key(std::string_view source) const {
  if (source == queue::order_by_routing_key) return order_key_of_bytes(routing_key_);
  const amqp10::BasicView view = amqp10::read_basic_view(properties_);
  if (source.starts_with(queue::order_by_header_prefix))
    return order_key_of_header(view.headers, source.substr(queue::order_by_header_prefix.size()));
  // Clients of protocols without a group-id name the group in this header.
  if (const queue::OrderKey key = order_key_of_header(view.headers, "JMSXGroupID")) return key;
  const std::string_view group = group_id_of(view, native_);
  return group.empty() ? queue::OrderKey() : order_key_of_bytes(group);
}

}  // namespace warren::queue_group
