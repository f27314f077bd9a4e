// Writer: appends AMQP 1.0 values to a string, each in its shortest encoding. It allocates only if
// the string must grow. Pure: any thread, one at a time. Source: AMQP 1.0 §1.2, §1.6.
//
//   const auto map = writer.begin_map();
//   writer.symbol("key").u32(1);
//   writer.end(map);
#pragma once

#include <cstddef>
#include <cstdint>
#include <span>
#include <string>
#include <string_view>

#include "broker/amqp10_codec/value.h"

namespace warren::amqp10 {

class Writer {
 public:
  // `out` must outlive the writer. No argument of a later call may point into it.
  explicit Writer(std::string& out) : out_(out) {}

  Writer& null();
  Writer& boolean(bool flag);
  Writer& u8(std::uint8_t number);
  Writer& u16(std::uint16_t number);
  Writer& u32(std::uint32_t number);
  Writer& u64(std::uint64_t number);
  Writer& i8(std::int8_t number);
  Writer& i16(std::int16_t number);
  Writer& i32(std::int32_t number);
  Writer& i64(std::int64_t number);
  Writer& f32(float number);
  Writer& f64(double number);
  Writer& timestamp(std::int64_t unix_ms);
  Writer& uuid(std::string_view bytes);  // REQUIRES: 16 bytes
  Writer& binary(std::string_view bytes);
  Writer& string(std::string_view text);
  Writer& symbol(std::string_view text);
  Writer& string_array(std::span<const std::string_view> texts);
  Writer& symbol_array(std::span<const std::string_view> texts);
  // Each element is an encoded map.
  Writer& map_array(std::span<const std::string> maps);
  // Copies a value in the encoding that it has.
  Writer& value(Value copied);

  // The next value is the described one.
  Writer& descriptor(Descriptor code);
  Writer& descriptor(std::string_view name);

  // A list or map whose elements are being written.
  struct Compound {
    std::size_t offset = 0;
    std::uint32_t outer_count = 0;
    bool omits_trailing_nulls = false;
  };
  [[nodiscard]] Compound begin_list();
  [[nodiscard]] Compound begin_map();
  // A described list of fields. Its trailing nulls are omitted.
  [[nodiscard]] Compound begin_composite(Descriptor code);
  // REQUIRES: `compound` is the innermost one that is open.
  Writer& end(Compound compound);

 private:
  Compound begin(std::uint8_t code);
  Writer& fixed(std::uint8_t code, std::uint64_t bits, std::size_t width);
  Writer& variable(std::uint8_t short_code, std::string_view bytes);
  Writer& array(std::uint8_t element_code, std::span<const std::string_view> contents);

  std::string& out_;
  std::uint32_t count_ = 0;  // elements of the innermost open compound
  std::uint32_t trailing_nulls_ = 0;
  bool after_descriptor_ = false;
};

// A copy of the value's bytes, to keep it beyond its frame. Value::of() reads it.
std::string encode_value(Value value);

// Empties a buffer that is reused. A large one is freed, so that idle links hold little memory.
inline void clear_buffer(std::string& buffer) {
  constexpr std::size_t kept_bytes = 4096;
  buffer.clear();
  if (buffer.capacity() > kept_bytes) buffer.shrink_to_fit();
}

}  // namespace warren::amqp10
