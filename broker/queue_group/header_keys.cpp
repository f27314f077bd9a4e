#include "broker/queue_group/header_keys.h"

#include <openssl/sha.h>

#include <array>
#include <string>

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

}  // namespace warren::queue_group
