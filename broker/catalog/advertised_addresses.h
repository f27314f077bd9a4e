// The address at which a node accepts the clients of one kind of listener. Each node keeps its own
// in an internal parameter, whose value is the JSON string "HOST:PORT". Pure: any thread.
#pragma once

#include <fmt/format.h>

#include <charconv>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "broker/catalog/snapshot.h"

namespace warren::catalog {

struct AdvertisedAddress {
  std::string host;
  std::uint16_t port = 0;

  std::string parameter_value() const { return fmt::format("\"{}:{}\"", host, port); }
};

// `listener` is the listener's protocol as the HTTP API names it.
inline std::string advertised_parameter(std::string_view node, std::string_view listener) {
  return fmt::format("advertised/{}/{}", node, listener);
}

inline std::optional<AdvertisedAddress> advertised_address(const Snapshot& catalog,
                                                           std::string_view node,
                                                           std::string_view listener) {
  const ParameterInfo* found =
      catalog.parameters().find({"", internal_component, advertised_parameter(node, listener)});
  if (found == nullptr) return std::nullopt;
  const std::string& text = found->value;
  const std::size_t colon = text.rfind(':');
  if (colon == std::string::npos) return std::nullopt;
  AdvertisedAddress address{text.substr(1, colon - 1)};
  std::from_chars(text.data() + colon + 1, text.data() + text.size(), address.port);
  return address;
}

}  // namespace warren::catalog
