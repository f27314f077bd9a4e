// Value: a view of one encoded AMQP 1.0 value. It allocates nothing, and is valid as long as the
// encoded bytes. Its accessors accept every encoding of a type, and never read out of bounds, even
// if the bytes were not validated. Pure: any thread. Source: AMQP 1.0 §1.2, §1.6.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string_view>

#include "broker/amqp10_codec/descriptor.h"
#include "broker/amqp10_codec/error.h"

namespace warren::amqp10 {

// The nesting limit of lists, maps, arrays and described values, which bounds recursion.
inline constexpr int value_depth_limit = 32;
// Values in one performative or section, all levels together.
inline constexpr int value_count_limit = 65536;
// Elements of an array whose encoding takes no bytes for each, such as an array of nulls.
inline constexpr std::uint32_t zero_width_element_limit = 255;

enum class Type : std::uint8_t {
  null,
  boolean,
  u8,
  u16,
  u32,
  u64,
  i8,
  i16,
  i32,
  i64,
  f32,
  f64,
  decimal,  // of any width
  character,
  timestamp,
  uuid,
  binary,
  string,
  symbol,
  list,
  map,
  array,
  described,
  invalid,  // only in bytes that were not validated
};

class Items;

class Value {
 public:
  constexpr Value() = default;  // null
  // `content` is what follows the format code and the size.
  constexpr Value(std::uint8_t code, std::string_view content)
      : data_(content.data()), size_(static_cast<std::uint32_t>(content.size())), code_(code) {}
  // The first value in bytes that a Writer wrote or that were validated earlier. Null if `encoded`
  // is empty or incomplete.
  static Value of(std::string_view encoded);
  static constexpr Value of_string(std::string_view text) {
    return Value(text.size() <= UINT8_MAX ? 0xa1 : 0xb1, text);
  }

  Type type() const;
  bool is_null() const { return code_ == 0x40; }
  std::uint8_t code() const { return code_; }
  std::string_view content() const { return {data_, size_}; }

  // These return nullopt for a value of another type.
  std::optional<bool> as_bool() const;
  std::optional<std::uint64_t> as_unsigned() const;  // any integer that is not negative
  std::optional<std::int64_t> as_integer() const;    // any integer that fits
  std::optional<double> as_double() const;           // a float or a double
  std::optional<std::int64_t> as_timestamp() const;  // milliseconds since the Unix epoch
  std::optional<std::string_view> as_text() const;   // a string or symbol; may be invalid UTF-8
  std::optional<std::string_view> as_binary() const;

  // The parts of a described value; `unknown` or null for any other.
  Descriptor descriptor() const;
  Value descriptor_value() const;
  Value described() const;

  // The elements of a list or an array, or a map's keys and values in turn; none for other types.
  // The elements of an array come without their common descriptor.
  Items items() const;
  // The value of a map's first string or symbol key with this text; null if there is none.
  Value find(std::string_view key) const;

 private:
  const char* data_ = nullptr;
  std::uint32_t size_ = 0;
  std::uint8_t code_ = 0x40;
};

// Iterates over the elements of a Value: for (Value item; items.next(item);).
class Items {
 public:
  Items() = default;
  explicit Items(Value compound);

  std::uint32_t remaining() const { return remaining_; }
  bool next(Value& item);
  bool next(Value& key, Value& value) { return next(key) && next(value); }
  // Null at the end, which is how a list's omitted trailing fields are read.
  Value next() {
    Value item;
    return remaining_ > 0 && next(item) ? item : Value();
  }
  // All elements have been read, and they matched the declared count and size.
  bool is_complete() const { return !malformed_ && remaining_ == 0 && unread_.empty(); }

 private:
  bool read_element_constructor();

  std::string_view unread_;
  std::uint32_t remaining_ = 0;
  std::uint8_t element_code_ = 0;  // 0 unless this is an array
  bool malformed_ = false;
};

// Removes the first value from `unread`, and validates its structure at every depth against the
// limits above. Error: decode-error.
Expected<Value> read_value(std::string_view& unread);

// The extent of a value, which its first bytes tell.
struct Extent {
  enum class Status : std::uint8_t { known, incomplete, malformed };
  Status status = Status::incomplete;
  std::uint8_t descriptors = 0;
  std::uint8_t code = 0;          // the format code that follows the descriptors
  std::size_t prefix_bytes = 0;   // descriptors, format code and size
  std::size_t content_bytes = 0;  // need not have arrived
};
Extent extent_of(std::string_view start);
// The descriptor of the value that begins at `start`, or `unknown`. The rest need not have arrived.
Descriptor descriptor_at(std::string_view start);

}  // namespace warren::amqp10
