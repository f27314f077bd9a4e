// Rows of listings as octets, for their way from node to node: every field in the order of its
// struct, by reflection. Both ends run the same protocol version (proto/cluster.proto, Inspect), so
// rows carry no field names. Pure: any thread.
#pragma once

#include <algorithm>
#include <boost/pfr.hpp>
#include <optional>
#include <string>
#include <string_view>
#include <type_traits>
#include <vector>

#include "broker/base/codec.h"
#include "broker/base/ids.h"

namespace warren::inspect {

// Whether the fields travel that are newer than the first release.
enum class Form : std::uint8_t { released, full };

namespace row_codec {

template <typename T>
struct IsVector : std::false_type {};
template <typename T>
struct IsVector<std::vector<T>> : std::true_type {};
template <typename T>
struct IsOptional : std::false_type {};
template <typename T>
struct IsOptional<std::optional<T>> : std::true_type {};
template <typename T>
struct IsStrong : std::false_type {};
template <typename Tag, typename Integer>
struct IsStrong<Strong<Tag, Integer>> : std::true_type {};

template <typename T>
constexpr bool is_later = requires { T::is_later; };

template <typename T>
void put(ByteWriter& out, const T& value, Form form) {
  if constexpr (std::is_same_v<T, std::string>) {
    out.string(value);
  } else if constexpr (std::is_integral_v<T>) {
    out.varint(static_cast<std::uint64_t>(value));
  } else if constexpr (IsStrong<T>::value) {
    out.varint(value.value);
  } else if constexpr (IsOptional<T>::value) {
    out.boolean(value.has_value());
    if (value) put(out, *value, form);
  } else if constexpr (IsVector<T>::value) {
    out.varint(value.size());
    for (const auto& item : value)
      put(out, item, form);
  } else if constexpr (!requires { value.unsent; }) {
    if (form == Form::released && is_later<T>) return;
    boost::pfr::for_each_field(value, [&](const auto& field) { put(out, field, form); });
  }
}

template <typename T>
void get(ByteReader& in, T& value, Form form) {
  if constexpr (std::is_same_v<T, std::string>) {
    value = in.string();
  } else if constexpr (std::is_integral_v<T>) {
    value = static_cast<T>(in.varint());
  } else if constexpr (IsStrong<T>::value) {
    value = T(static_cast<typename T::integer_type>(in.varint()));
  } else if constexpr (IsOptional<T>::value) {
    if (in.boolean()) get(in, value.emplace(), form);
  } else if constexpr (IsVector<T>::value) {
    // A row takes at least an octet, so a lying count ends with the input: one read too many.
    for (std::uint64_t left = in.varint(); left != 0 && in.ok(); --left)
      get(in, value.emplace_back(), form);
  } else if constexpr (!requires { value.unsent; }) {
    if (form == Form::released && is_later<T>) return;
    boost::pfr::for_each_field(value, [&](auto& field) { get(in, field, form); });
  }
}

}  // namespace row_codec

// The rows' `extension` fields follow all rows, but only if one of them is set. Older nodes cannot
// read that, so it is only for values that cannot exist at their feature level.
template <typename Row>
std::string encode_rows(const std::vector<Row>& rows, Form form = Form::released) {
  ByteWriter out;
  row_codec::put(out, rows, form);
  if constexpr (requires(Row row) { row.extension.unsent; }) {
    if (std::ranges::any_of(rows, [](const Row& row) { return row.extension.unsent.has_value(); }))
      for (const Row& row : rows)
        row_codec::put(out, row.extension.unsent, form);
  }
  return out.take();
}

// Malformed octets: no rows.
template <typename Row>
std::vector<Row> decode_rows(std::string_view octets, Form form = Form::released) {
  ByteReader in(octets);
  std::vector<Row> rows;
  row_codec::get(in, rows, form);
  if constexpr (requires(Row row) { row.extension.unsent; }) {
    if (!in.at_end())
      for (Row& row : rows)
        row_codec::get(in, row.extension.unsent, form);
  }
  if (!in.ok() || !in.at_end()) rows.clear();
  return rows;
}

}  // namespace warren::inspect
