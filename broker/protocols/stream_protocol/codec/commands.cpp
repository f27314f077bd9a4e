#include "broker/protocols/stream_protocol/codec/commands.h"

#include <algorithm>
#include <array>

namespace warren::stream_protocol {

std::string_view describe(Code code) {
  static constexpr std::array<std::string_view, 22> texts{"unknown code",
                                                          "ok",
                                                          "stream does not exist",
                                                          "subscription id already exists",
                                                          "subscription id does not exist",
                                                          "stream already exists",
                                                          "stream not available",
                                                          "SASL mechanism not supported",
                                                          "authentication failure",
                                                          "SASL error",
                                                          "SASL challenge",
                                                          "user may only connect from localhost",
                                                          "virtual host access failure",
                                                          "unknown frame",
                                                          "frame too large",
                                                          "internal error",
                                                          "access refused",
                                                          "precondition failed",
                                                          "publisher does not exist",
                                                          "no offset",
                                                          "SASL mechanism cannot change",
                                                          "user name cannot change"};
  const std::size_t index = std::to_underlying(code);
  return texts[index < texts.size() ? index : 0];
}

std::optional<std::string_view> find_property(const Properties& properties, std::string_view key) {
  const auto found = std::find_if(properties.rbegin(), properties.rend(),
                                  [&](const auto& property) { return property.first == key; });
  if (found == properties.rend()) return std::nullopt;
  return found->second;
}

}  // namespace warren::stream_protocol
