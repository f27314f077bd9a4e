// Reader: decodes any message from its struct's fields(); see writer.h for the field types. It
// skips tagged fields. After the first error, every read yields zero or nothing. Pure.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <type_traits>
#include <utility>
#include <vector>

#include "broker/base/bytes.h"
#include "broker/protocols/kafka/codec/api.h"

namespace warren::kafka {

class Reader {
 public:
  // The most memory that one message may take beside its own bytes. An element of one byte can
  // become a struct of a hundred. This is enough for 100,000 partitions.
  static constexpr std::size_t max_decoded_bytes = 16u << 20;

  // Decoded slices and views point into `in`.
  Reader(Bytes in, Version version, bool is_flexible)
      : in_(std::move(in)), rest_(in_.view()), version_(version), is_flexible_(is_flexible) {}

  bool ok() const { return ok_; }
  std::string_view rest() const { return rest_; }
  // The memory of the strings and arrays that were read.
  std::size_t decoded_bytes() const { return decoded_bytes_; }
  void skip_tagged_fields();

  // The interface for a message's fields().
  Version version() const { return version_; }
  void operator()(auto&... values) { (read(values), ...); }
  void since(Version first, auto&... values) {
    if (version_ >= first) (read(values), ...);
  }
  void until(Version last, auto&... values) {
    if (version_ <= last) (read(values), ...);
  }
  void between(Version first, Version last, auto&... values) {
    if (first <= version_ && version_ <= last) (read(values), ...);
  }

 private:
  using Length = std::optional<std::size_t>;  // unset: null

  template <typename T>
  void read(T& value) {
    if constexpr (std::is_same_v<T, bool>) {
      value = integer(1) != 0;
    } else if constexpr (std::is_enum_v<T> || std::is_integral_v<T>) {
      value = static_cast<T>(integer(sizeof(T)));
    } else if constexpr (requires { length_for(value); }) {
      const Length length = length_for(value);
      require(length.has_value());
      read_content(value, length.value_or(0));
    } else {
      T::fields(value, *this);
      skip_tagged_fields();
    }
  }
  template <typename T>
  void read(std::optional<T>& value) {
    if (const Length length = length_for(value.emplace()))
      read_content(*value, *length);
    else
      value.reset();
  }
  void read(Uuid& value) { (*this)(value.high, value.low); }

  Length length_for(std::string&) { return read_length(2); }
  Length length_for(std::string_view&) { return read_length(2); }
  Length length_for(Bytes&) { return read_length(4); }
  template <typename T>
  Length length_for(std::vector<T>&) {
    return read_length(4);
  }

  void read_content(std::string& value, std::size_t length);
  void read_content(std::string_view& value, std::size_t length) { value = take(length); }
  void read_content(Bytes& value, std::size_t length) { value = Bytes(in_.owner(), take(length)); }
  template <typename T>
  void read_content(std::vector<T>& values, std::size_t count) {
    values.clear();
    if (!allocate(count * sizeof(T))) return;
    values.reserve(count);
    for (; count > 0 && ok_; --count)
      read(values.emplace_back());
  }

  // Big-endian, with its sign.
  std::int64_t integer(std::size_t bytes);
  std::uint32_t varint();
  // A length never exceeds the remaining bytes. `fixed_bytes` is its size unless it is a varint.
  Length read_length(std::size_t fixed_bytes);
  std::string_view take(std::size_t count);
  bool allocate(std::size_t bytes);
  void require(bool condition);

  Bytes in_;
  std::string_view rest_;
  std::size_t decoded_bytes_ = 0;
  Version version_;
  bool is_flexible_;
  bool ok_ = true;
};

}  // namespace warren::kafka
