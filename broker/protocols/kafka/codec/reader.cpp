#include "broker/protocols/kafka/codec/reader.h"

#include <limits>

namespace warren::kafka {

void Reader::require(bool condition) {
  if (condition) [[likely]]
    return;
  ok_ = false;
  rest_ = {};
}

std::string_view Reader::take(std::size_t count) {
  require(count <= rest_.size());
  if (!ok_) return {};
  const std::string_view taken = rest_.substr(0, count);
  rest_.remove_prefix(count);
  return taken;
}

std::int64_t Reader::integer(std::size_t bytes) {
  const std::string_view taken = take(bytes);
  if (!ok_) return 0;
  std::uint64_t value = static_cast<signed char>(taken.front()) < 0 ? ~std::uint64_t{0} : 0;
  for (const char byte : taken)
    value = value << 8 | static_cast<unsigned char>(byte);
  return static_cast<std::int64_t>(value);
}

std::uint32_t Reader::varint() {
  std::uint64_t value = 0;
  for (unsigned shift = 0; shift < 35; shift += 7) {
    const auto byte = static_cast<std::uint8_t>(integer(1));
    value |= std::uint64_t{byte & 0x7fu} << shift;
    if (byte < 0x80) {
      require(value <= std::numeric_limits<std::uint32_t>::max());
      return ok_ ? static_cast<std::uint32_t>(value) : 0;
    }
  }
  require(false);
  return 0;
}

// A string has at most 32,767 bytes in every version, so it fits into any response.
Reader::Length Reader::read_length(std::size_t fixed_bytes) {
  const std::int64_t length = is_flexible_ ? std::int64_t{varint()} - 1 : integer(fixed_bytes);
  if (length < 0) return std::nullopt;
  require(std::cmp_less_equal(length, rest_.size()));
  require(fixed_bytes > 2 || length <= std::numeric_limits<std::int16_t>::max());
  return ok_ ? static_cast<std::size_t>(length) : 0;
}

bool Reader::allocate(std::size_t bytes) {
  require(bytes <= max_decoded_bytes - decoded_bytes_);
  if (ok_) decoded_bytes_ += bytes;
  return ok_;
}

void Reader::read_content(std::string& value, std::size_t length) {
  if (allocate(length)) value = take(length);
}

void Reader::skip_tagged_fields() {
  if (!is_flexible_) return;
  for (std::uint32_t count = varint(); count > 0 && ok_; --count) {
    varint();
    take(varint());
  }
}

}  // namespace warren::kafka
