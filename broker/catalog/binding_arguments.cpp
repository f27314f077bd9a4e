#include "broker/catalog/binding_arguments.h"

#include <cstdint>
#include <cstring>
#include <string>

#include "broker/base/codec.h"
#include "broker/catalog/arguments.h"
#include "broker/routing/headers_match.h"

namespace warren::catalog {

BindingArguments::BindingArguments(const Arguments& arguments, std::string_view encoded_fields) {
  if (arguments.empty() && encoded_fields.empty()) return;
  ByteWriter ordered;
  for (const Argument& argument : arguments) {
    ordered.string(argument.name);
    ordered.string(argument.type);
    ordered.string(argument.value);
  }
  const std::string sorted_fields = routing::identity_of(header_fields(arguments));
  ByteWriter out;
  out.string(sorted_fields);
  out.string(encoded_fields);
  if (ordered.str() != sorted_fields) out.raw(ordered.str());
  store(out.str());
}

Arguments BindingArguments::parsed() const {
  Arguments arguments;
  for (ByteReader in(ordered_fields()); !in.at_end();) {
    Argument& argument = arguments.emplace_back();
    argument.name = in.string();
    argument.type = in.string();
    argument.value = in.string();
  }
  return arguments;
}

std::optional<std::string_view> BindingArguments::find(std::string_view name) const {
  for (ByteReader in(ordered_fields()); !in.at_end();) {
    const bool found = in.string() == name;
    in.string();  // the type
    const std::string_view value = in.string();
    if (found) return value;
  }
  return std::nullopt;
}

std::string_view BindingArguments::encoded() const {
  if (!data_) return "";
  ByteReader in(packed());
  in.string();  // the identity
  return in.string();
}

std::string_view BindingArguments::identity() const {
  if (!data_) return "";
  return ByteReader(packed()).string();
}

void BindingArguments::store(std::string_view bytes) {
  if (bytes.empty()) return;
  const auto size = static_cast<std::uint32_t>(bytes.size());
  data_ = std::make_unique<char[]>(sizeof size + size);
  std::memcpy(data_.get(), &size, sizeof size);
  std::memcpy(data_.get() + sizeof size, bytes.data(), size);
}

std::string_view BindingArguments::packed() const {
  if (!data_) return {};
  std::uint32_t size = 0;
  std::memcpy(&size, data_.get(), sizeof size);
  return {data_.get() + sizeof size, size};
}

std::string_view BindingArguments::ordered_fields() const {
  ByteReader in(packed());
  const std::string_view sorted_fields = in.string();
  in.string();  // the encoded table
  return in.at_end() ? sorted_fields : in.rest();
}

}  // namespace warren::catalog
