// Encodes the commands, queries and stored records of groups. A struct lists its fields in
// `static void fields(auto& self, auto& io)`, and that order is its format. Numbers are varints,
// zigzag if signed. Strings, lists and maps begin with their size, an optional with a flag, and a
// variant with the index of its alternative. Pure.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <type_traits>
#include <utility>
#include <variant>
#include <vector>

#include "broker/base/codec.h"
#include "broker/base/ids.h"
#include "broker/catalog/topics/topic_commands.h"

namespace warren::kafka {

// The first byte of everything that encode_fields() returns.
constexpr std::uint8_t group_format_version = 1;

class FieldWriter {
 public:
  void operator()(const auto&... values) { (write(values), ...); }
  // For a field that was added at the end of a whole format. It takes no bytes unless it is set.
  template <typename T>
  void trailing(const std::optional<T>& value) {
    if (value) write(*value);
  }
  std::string take() { return out_.take(); }

 private:
  template <typename T>
  void write(const T& value) {
    if constexpr (std::is_enum_v<T>)
      write(std::to_underlying(value));
    else if constexpr (std::is_signed_v<T>)
      out_.zigzag(value);
    else if constexpr (std::is_integral_v<T>)
      out_.varint(value);
    else
      T::fields(value, *this);
  }
  void write(const std::string& value) { out_.string(value); }
  void write(const catalog::TopicId& id) { (*this)(id.high, id.low); }
  template <typename Tag, typename Integer>
  void write(const Strong<Tag, Integer>& id) {
    out_.varint(id.value);
  }
  template <typename T>
  void write(const std::optional<T>& value) {
    out_.boolean(value.has_value());
    if (value) write(*value);
  }
  template <typename T>
  void write(const std::vector<T>& values) {
    out_.varint(values.size());
    for (const T& value : values)
      write(value);
  }
  template <typename Key, typename T, typename Order>
  void write(const std::map<Key, T, Order>& values) {
    out_.varint(values.size());
    for (const auto& [key, value] : values)
      (*this)(key, value);
  }
  template <typename... Alternatives>
  void write(const std::variant<Alternatives...>& value) {
    out_.varint(value.index());
    std::visit([this](const auto& one) { this->write(one); }, value);
  }

  ByteWriter out_{std::string(1, group_format_version)};
};

class FieldReader {
 public:
  explicit FieldReader(std::string_view bytes) : in_(bytes) {
    require(in_.u8() == group_format_version);
  }

  void operator()(auto&... values) { (read(values), ...); }
  template <typename T>
  void trailing(std::optional<T>& value) {
    if (ok() && !in_.at_end()) read(value.emplace(T{}));
  }
  // Whether the input was well-formed, and nothing is left of it.
  bool is_complete() const { return ok() && in_.at_end(); }

 private:
  template <typename T>
  void read(T& value) {
    if constexpr (std::is_enum_v<T>) {
      std::underlying_type_t<T> number = 0;
      read(number);
      value = static_cast<T>(number);
    } else if constexpr (std::is_signed_v<T>) {
      value = static_cast<T>(in_.zigzag());
    } else if constexpr (std::is_integral_v<T>) {
      value = static_cast<T>(in_.varint());
    } else {
      T::fields(value, *this);
    }
  }
  void read(std::string& value) { value = in_.string(); }
  void read(catalog::TopicId& id) { (*this)(id.high, id.low); }
  template <typename Tag, typename Integer>
  void read(Strong<Tag, Integer>& id) {
    read(id.value);
  }
  template <typename T>
  void read(std::optional<T>& value) {
    if (in_.boolean()) read(value.emplace(T{}));
  }
  // Each element takes at least a byte, so a wrong count ends with the input.
  template <typename T>
  void read(std::vector<T>& values) {
    for (std::uint64_t left = in_.varint(); left > 0 && ok(); --left)
      read(values.emplace_back());
  }
  template <typename Key, typename T, typename Order>
  void read(std::map<Key, T, Order>& values) {
    for (std::uint64_t left = in_.varint(); left > 0 && ok(); --left) {
      Key key{};
      T value{};
      (*this)(key, value);
      values.emplace_hint(values.end(), std::move(key), std::move(value));
    }
  }
  template <typename... Alternatives>
  void read(std::variant<Alternatives...>& value) {
    const std::uint64_t index = in_.varint();
    require(index < sizeof...(Alternatives));
    std::uint64_t next = 0;
    ((next++ == index ? read(value.template emplace<Alternatives>()) : void()), ...);
  }

  bool ok() const { return ok_ && in_.ok(); }
  void require(bool condition) { ok_ &= condition; }

  ByteReader in_;
  bool ok_ = true;
};

std::string encode_fields(const auto& value) {
  FieldWriter out;
  out(value);
  return out.take();
}

template <typename T>
std::optional<T> decode_fields(std::string_view bytes) {
  FieldReader in(bytes);
  T value{};
  in(value);
  if (!in.is_complete()) return std::nullopt;
  return value;
}

}  // namespace warren::kafka
