// Encodes the rows of listings for their way from node to node: every field in the order of its
// struct, by reflection, and without names. Pure: any thread.
//
// To add a field, append it to its struct. If release 0.5.0 has that struct, also give it
// `static constexpr std::size_t positional_fields`, the number of fields that it had then. Never
// remove, reorder or retype a field. An enum may arrive with a value that this version lacks.
#pragma once

#include <algorithm>
#include <boost/pfr.hpp>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <type_traits>
#include <utility>
#include <vector>

#include "broker/base/codec.h"
#include "broker/base/ids.h"

namespace warren::inspect {

enum class Form : std::uint8_t {
  // The positional forms, which are used below feature level 6. Their structs cannot grow.
  released,  // without the structs that have `is_later`
  full,
  // Each struct begins with its length. A reader ignores the fields that it does not know, and
  // leaves the missing ones at their defaults.
  sized,
};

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
constexpr bool has_field(std::size_t index, Form form) {
  if (form == Form::released && is_later<T>) return false;
  if constexpr (requires { T::positional_fields; })
    return form == Form::sized || index < T::positional_fields;
  return true;
}

// Inserts the length of what has been written since `start`, which moves only those bytes.
inline void insert_length(ByteWriter& out, std::size_t start) {
  ByteWriter length;
  length.varint(out.size() - start);
  out = ByteWriter(std::move(out.take().insert(start, length.str())));
}

template <typename T>
void put(ByteWriter& out, const T& value, Form form) {
  if constexpr (std::is_same_v<T, std::string>) {
    out.string(value);
  } else if constexpr (std::is_integral_v<T> || std::is_enum_v<T>) {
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
    const std::size_t start = out.size();
    boost::pfr::for_each_field(value, [&](const auto& field, std::size_t index) {
      if (has_field<T>(index, form)) put(out, field, form);
    });
    if (form == Form::sized) insert_length(out, start);
  }
}

template <typename T>
void get(ByteReader& in, T& value, Form form) {
  if constexpr (std::is_same_v<T, std::string>) {
    value = in.string();
  } else if constexpr (std::is_integral_v<T> || std::is_enum_v<T>) {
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
    if (form == Form::sized) {
      ByteReader fields(in.string());
      boost::pfr::for_each_field(value, [&](auto& field) {
        if (!fields.at_end()) get(fields, field, form);
      });
      if (!fields.ok()) in = fields;
    } else {
      boost::pfr::for_each_field(value, [&](auto& field, std::size_t index) {
        if (has_field<T>(index, form)) get(in, field, form);
      });
    }
  }
}

}  // namespace row_codec

// In the positional forms, the rows' `extension` fields follow all rows, but only if one is set.
template <typename Row>
std::string encode_rows(const std::vector<Row>& rows, Form form) {
  ByteWriter out;
  row_codec::put(out, rows, form);
  if constexpr (requires { &Row::extension; }) {
    const auto is_extended = [](const Row& row) { return row.extension.has_value(); };
    if (form != Form::sized && std::ranges::any_of(rows, is_extended))
      for (const Row& row : rows)
        row_codec::put(out, row.extension, form);
  }
  return out.take();
}

// Malformed octets: no rows.
template <typename Row>
std::vector<Row> decode_rows(std::string_view octets, Form form) {
  ByteReader in(octets);
  std::vector<Row> rows;
  row_codec::get(in, rows, form);
  if constexpr (requires { &Row::extension; }) {
    if (form != Form::sized && !in.at_end())
      for (Row& row : rows)
        row_codec::get(in, row.extension, form);
  }
  if (!in.ok() || !in.at_end()) rows.clear();
  return rows;
}

}  // namespace warren::inspect
