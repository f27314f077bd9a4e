// Writer: encodes any message from its struct's fields(). Pure.
//
// A message, and each struct within it, lists its fields once and in wire order, in
// `static void fields(auto& self, auto& io)`; see messages/api_versions.h. A field that a version
// lacks keeps its default when it is read. These types of fields exist:
//
//   bool, integers, enums, Uuid     as they are
//   std::string, std::string_view   a string; a decoded view points into the request's bytes
//   Bytes                           bytes or records; a decoded one is a slice of the request
//   Pieces                          records; only in responses
//   std::vector<T>                  an array
//   std::optional<T>                a nullable string, bytes or array
//   a struct with fields()          in a flexible version, its tagged_fields() follow, if it has
//   any
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <type_traits>
#include <vector>

#include "broker/base/bytes.h"
#include "broker/protocols/kafka/codec/api.h"
#include "broker/protocols/kafka/codec/error_code.h"
#include "broker/protocols/kafka/codec/pieces.h"

namespace warren::kafka {

class Writer {
 public:
  // Appends to `out`.
  Writer(Pieces& out, Version version, bool is_flexible)
      : out_(out), version_(version), is_flexible_(is_flexible) {}

  // The first code other than `none` that was written.
  ErrorCode first_error() const { return first_error_; }
  // Writes an empty list.
  void write_tagged_fields();

  // The interface for a message's fields(). The bounds of versions are inclusive.
  Version version() const { return version_; }
  void operator()(const auto&... values) { (write(values), ...); }
  void since(Version first, const auto&... values) {
    if (version_ >= first) (write(values), ...);
  }
  void until(Version last, const auto&... values) {
    if (version_ <= last) (write(values), ...);
  }
  void between(Version first, Version last, const auto&... values) {
    if (first <= version_ && version_ <= last) (write(values), ...);
  }
  // The interface for a struct's tagged_fields(), which calls it once. The tags count from 0.
  void tagged(const auto&... values) {
    if (!is_flexible_) return;
    varint(sizeof...(values));
    [[maybe_unused]] std::uint64_t tag = 0;
    (write_tagged(tag++, values), ...);
  }

 private:
  template <typename T>
  void write(const T& value) {
    if constexpr (std::is_enum_v<T> || std::is_integral_v<T>) {
      integer(static_cast<std::uint64_t>(value), sizeof(T));
    } else {
      T::fields(value, *this);
      if constexpr (requires { T::tagged_fields(value, *this); })
        T::tagged_fields(value, *this);
      else
        write_tagged_fields();
    }
  }
  void write_tagged(std::uint64_t tag, const auto& value) {
    Pieces field;
    Writer(field, version_, true).write(value);
    varint(tag);
    varint(field.size());
    out_.append(field);
  }
  template <typename T>
  void write(const std::vector<T>& values) {
    length(static_cast<std::int64_t>(values.size()), 4);
    for (const T& value : values)
      write(value);
  }
  template <typename T>
  void write(const std::optional<T>& value) {
    if (value)
      write(*value);
    else
      length(-1, std::is_convertible_v<T, std::string_view> ? 2 : 4);
  }
  // A longer string than the protocol allows is cut.
  void write(std::string_view value);
  void write(const std::string& value) { write(std::string_view(value)); }
  void write(const Bytes& value);
  void write(const Pieces& value);
  void write(const Uuid& value) { (*this)(value.high, value.low); }
  void write(ErrorCode code);

  void integer(std::uint64_t value, std::size_t bytes);
  void varint(std::uint64_t value);
  void length(std::int64_t value, std::size_t fixed_bytes);

  Pieces& out_;
  Version version_;
  bool is_flexible_;
  ErrorCode first_error_ = ErrorCode::none;
};

}  // namespace warren::kafka
