#include "broker/amqp10_codec/writer.h"

#include <algorithm>
#include <bit>
#include <vector>

#include "broker/amqp_codec/wire.h"
#include "broker/base/check.h"

namespace warren::amqp10 {

namespace {

// Set in the format codes whose size and count have four bytes instead of one.
constexpr std::uint8_t long_form = 0x10;

void append_big_endian(std::string& out, std::uint64_t bits, std::size_t width) {
  while (width-- > 0)
    out.push_back(static_cast<char>(bits >> (8 * width)));
}

std::size_t size_width(std::uint8_t code) {
  return (code & long_form) != 0 ? 4 : 1;
}

bool fits_signed_byte(std::int64_t number) {
  return number >= INT8_MIN && number <= INT8_MAX;
}

}  // namespace

Writer& Writer::fixed(std::uint8_t code, std::uint64_t bits, std::size_t width) {
  out_.push_back(static_cast<char>(code));
  append_big_endian(out_, bits, width);
  ++count_;
  trailing_nulls_ = 0;
  after_descriptor_ = false;
  return *this;
}

Writer& Writer::variable(std::uint8_t short_code, std::string_view bytes) {
  if (bytes.size() <= UINT8_MAX)
    fixed(short_code, bytes.size(), 1);
  else
    fixed(short_code | long_form, bytes.size(), 4);
  out_.append(bytes);
  return *this;
}

Writer& Writer::null() {
  const std::uint32_t nulls = after_descriptor_ ? 0 : trailing_nulls_ + 1;
  fixed(0x40, 0, 0);
  trailing_nulls_ = nulls;
  return *this;
}

Writer& Writer::boolean(bool flag) {
  return fixed(flag ? 0x41 : 0x42, 0, 0);
}

Writer& Writer::u8(std::uint8_t number) {
  return fixed(0x50, number, 1);
}

Writer& Writer::u16(std::uint16_t number) {
  return fixed(0x60, number, 2);
}

Writer& Writer::u32(std::uint32_t number) {
  if (number == 0) return fixed(0x43, 0, 0);
  return number <= UINT8_MAX ? fixed(0x52, number, 1) : fixed(0x70, number, 4);
}

Writer& Writer::u64(std::uint64_t number) {
  if (number == 0) return fixed(0x44, 0, 0);
  return number <= UINT8_MAX ? fixed(0x53, number, 1) : fixed(0x80, number, 8);
}

Writer& Writer::i8(std::int8_t number) {
  return fixed(0x51, static_cast<std::uint8_t>(number), 1);
}

Writer& Writer::i16(std::int16_t number) {
  return fixed(0x61, static_cast<std::uint16_t>(number), 2);
}

Writer& Writer::i32(std::int32_t number) {
  const auto bits = static_cast<std::uint32_t>(number);
  return fits_signed_byte(number) ? fixed(0x54, bits, 1) : fixed(0x71, bits, 4);
}

Writer& Writer::i64(std::int64_t number) {
  const auto bits = static_cast<std::uint64_t>(number);
  return fits_signed_byte(number) ? fixed(0x55, bits, 1) : fixed(0x81, bits, 8);
}

Writer& Writer::f32(float number) {
  return fixed(0x72, std::bit_cast<std::uint32_t>(number), 4);
}

Writer& Writer::f64(double number) {
  return fixed(0x82, std::bit_cast<std::uint64_t>(number), 8);
}

Writer& Writer::timestamp(std::int64_t unix_ms) {
  return fixed(0x83, static_cast<std::uint64_t>(unix_ms), 8);
}

Writer& Writer::uuid(std::string_view bytes) {
  CHECK(bytes.size() == 16);
  return value(Value(0x98, bytes));
}

Writer& Writer::binary(std::string_view bytes) {
  return variable(0xa0, bytes);
}

Writer& Writer::string(std::string_view text) {
  return variable(0xa1, text);
}

Writer& Writer::symbol(std::string_view text) {
  return variable(0xa3, text);
}

Writer& Writer::array(std::uint8_t element_code, std::span<const std::string_view> contents) {
  if (std::ranges::any_of(contents, [](std::string_view c) { return c.size() > UINT8_MAX; }))
    element_code |= long_form;
  const Compound compound = begin(0xe0);
  out_.push_back(static_cast<char>(element_code));
  for (const std::string_view content : contents) {
    append_big_endian(out_, content.size(), size_width(element_code));
    out_.append(content);
    ++count_;
  }
  return end(compound);
}

Writer& Writer::string_array(std::span<const std::string_view> texts) {
  return array(0xa1, texts);
}

Writer& Writer::symbol_array(std::span<const std::string_view> texts) {
  return array(0xa3, texts);
}

// The elements share one format code, so a short map's count is widened to four bytes.
Writer& Writer::map_array(std::span<const std::string> maps) {
  std::vector<std::string> contents;
  for (const std::string& encoded : maps) {
    const Value map = Value::of(encoded);
    contents.emplace_back(4 - size_width(map.code()), '\0').append(map.content());
  }
  return array(0xd1, std::vector<std::string_view>(contents.begin(), contents.end()));
}

Writer& Writer::value(Value copied) {
  if (copied.is_null()) return null();
  const bool has_size = copied.code() >= 0xa0;
  fixed(copied.code(), copied.content().size(), has_size ? size_width(copied.code()) : 0);
  out_.append(copied.content());
  return *this;
}

Writer& Writer::descriptor(Descriptor code) {
  out_.push_back('\0');
  u64(static_cast<std::uint64_t>(code));
  --count_;
  after_descriptor_ = true;
  return *this;
}

Writer& Writer::descriptor(std::string_view name) {
  out_.push_back('\0');
  symbol(name);
  --count_;
  after_descriptor_ = true;
  return *this;
}

// Assumes the short form, which end() widens if necessary.
Writer::Compound Writer::begin(std::uint8_t code) {
  const Compound compound{.offset = out_.size(), .outer_count = count_ + 1};
  fixed(code, 0, 2);
  count_ = 0;
  return compound;
}

Writer::Compound Writer::begin_list() {
  return begin(0xc0);
}

Writer::Compound Writer::begin_map() {
  return begin(0xc1);
}

Writer::Compound Writer::begin_composite(Descriptor code) {
  Compound compound = descriptor(code).begin_list();
  compound.omits_trailing_nulls = true;
  return compound;
}

Writer& Writer::end(Compound compound) {
  if (compound.omits_trailing_nulls) {
    out_.erase(out_.size() - trailing_nulls_);
    count_ -= trailing_nulls_;
  }
  const std::size_t at = compound.offset;
  const std::size_t element_bytes = out_.size() - at - 3;
  if (count_ == 0 && out_[at] == '\xc0') {
    out_[at] = '\x45';
    out_.erase(at + 1);
  } else if (element_bytes < UINT8_MAX) {
    out_[at + 1] = static_cast<char>(element_bytes + 1);
    out_[at + 2] = static_cast<char>(count_);
  } else {
    out_[at] = static_cast<char>(out_[at] | long_form);
    out_.insert(at + 1, 6, '\0');
    amqp::store_big_endian<4>(&out_[at + 1], element_bytes + 4);
    amqp::store_big_endian<4>(&out_[at + 5], count_);
  }
  count_ = compound.outer_count;
  trailing_nulls_ = 0;
  return *this;
}

std::string encode_value(Value value) {
  std::string encoded;
  Writer(encoded).value(value);
  return encoded;
}

}  // namespace warren::amqp10
