// WireReader and WireWriter: the stream protocol's field types. Integers are big-endian. A string
// has a 16-bit length, bytes and arrays a 32-bit one; a length of -1 is read as empty. Pure.
#pragma once

#include <bit>
#include <concepts>
#include <cstddef>
#include <cstdint>
#include <cstring>
#include <string>
#include <string_view>
#include <type_traits>
#include <utility>
#include <vector>

namespace warren::stream_protocol {

template <std::integral T>
T load_big_endian(const char* at) {
  T value;
  std::memcpy(&value, at, sizeof value);
  return std::endian::native == std::endian::big ? value : std::byteswap(value);
}

template <std::integral T>
void store_big_endian(char* at, T value) {
  if constexpr (std::endian::native != std::endian::big) value = std::byteswap(value);
  std::memcpy(at, &value, sizeof value);
}

inline constexpr std::size_t max_string_bytes = 0x7fff;

// After the first error, every read returns zero or nothing. Check ok() once at the end.
class WireReader {
 public:
  // Bounds the memory that a frame of many empty strings can take.
  static constexpr std::uint32_t max_strings = 1u << 16;

  explicit WireReader(std::string_view in) : in_(in) {}

  bool ok() const { return ok_; }
  std::string_view rest() const { return in_; }

  std::string_view take(std::size_t count) {
    require(count <= in_.size());
    if (!ok_) return {};
    const std::string_view taken(in_.data(), count);
    in_.remove_prefix(count);
    return taken;
  }
  template <std::integral T>
  T number() {
    const std::string_view taken = take(sizeof(T));
    return ok_ ? load_big_endian<T>(taken.data()) : T{};
  }
  std::string_view string() {
    const auto size = number<std::uint16_t>();
    if (size == 0xffff) return {};
    require(size <= max_string_bytes);
    return take(size);
  }

  // The interface for a command's fields().
  void operator()(auto&... values) { (read(values), ...); }
  void bytes(std::string& value) {
    const auto size = number<std::uint32_t>();
    if (size != 0xffffffff) value = take(size);
  }
  void optional(auto& value) {
    if (!in_.empty()) read(value);
  }
  void ignore_rest() { in_ = {}; }
  void require(bool condition) {
    if (condition) [[likely]]
      return;
    ok_ = false;
    in_ = {};
  }

 private:
  template <typename T>
  void read(T& value) {
    if constexpr (std::is_same_v<T, bool>)
      value = number<std::uint8_t>() != 0;
    else if constexpr (std::is_enum_v<T>)
      value = static_cast<T>(number<std::underlying_type_t<T>>());
    else if constexpr (std::is_integral_v<T>)
      value = number<T>();
    else
      T::fields(value, *this);
  }
  void read(std::string& value) {
    require(++strings_ <= max_strings);
    value = string();
  }
  template <typename First, typename Second>
  void read(std::pair<First, Second>& value) {
    (*this)(value.first, value.second);
  }
  template <typename T>
  void read(std::vector<T>& values) {
    for (auto count = number<std::uint32_t>(); count > 0 && ok_; --count)
      read(values.emplace_back());
  }

  std::string_view in_;
  std::uint32_t strings_ = 0;
  bool ok_ = true;
};

// Appends to a string. A longer string than the protocol allows is cut.
class WireWriter {
 public:
  explicit WireWriter(std::string& out) : out_(out) {}

  void operator()(const auto&... values) { (write(values), ...); }
  void bytes(std::string_view value) {
    write(static_cast<std::uint32_t>(value.size()));
    out_.append(value);
  }
  void optional(const auto& value) {
    if (!value.empty()) write(value);
  }
  void ignore_rest() {}
  void require(bool) {}

 private:
  template <typename T>
  void write(const T& value) {
    if constexpr (std::is_same_v<T, bool>) {
      out_.push_back(value ? 1 : 0);
    } else if constexpr (std::is_enum_v<T>) {
      write(std::to_underlying(value));
    } else if constexpr (std::is_integral_v<T>) {
      char bytes[sizeof(T)];
      store_big_endian(bytes, value);
      out_.append(bytes, sizeof bytes);
    } else if constexpr (std::is_convertible_v<T, std::string_view>) {
      const std::string_view text = std::string_view(value).substr(0, max_string_bytes);
      write(static_cast<std::uint16_t>(text.size()));
      out_.append(text);
    } else {
      T::fields(value, *this);
    }
  }
  template <typename First, typename Second>
  void write(const std::pair<First, Second>& value) {
    (*this)(value.first, value.second);
  }
  template <typename T>
  void write(const std::vector<T>& values) {
    write(static_cast<std::uint32_t>(values.size()));
    for (const T& value : values)
      write(value);
  }

  std::string& out_;
};

}  // namespace warren::stream_protocol
