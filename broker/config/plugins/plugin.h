// Plugin: the descriptor of a built-in protocol that listens only if it is enabled, as RabbitMQ's
// plugin of that name does. Settings, guards and tools know such a protocol only through it; see
// all_plugins.h for the list. Plain values: any thread.
#pragma once

#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace warren::config {

struct Setting;
struct Term;

using TextPair = std::pair<std::string_view, std::string_view>;

struct ListenerProtocol {
  std::string_view name;     // in the HTTP API
  std::string_view purpose;  // in warrenctl's status
  std::string_view aliases;  // that health checks accept, separated by spaces
};

// A command of warrenctl that lists the connections whose protocol begins with the plugin's title.
struct ConnectionListing {
  std::string_view command;  // empty: none. The listing of the base then includes the connections
  std::string_view summary, example, heading;
  TextPair id;                        // the first column: its name, and its field in the HTTP API
  std::span<const TextPair> columns;  // besides those of list_connections
};

struct Plugin {
  std::string_view name, key_prefix, title;
  ListenerProtocol listener, tls_listener;
  std::uint16_t default_port = 0;
  const Plugin* base = nullptr;  // of a WebSocket plugin: the same protocol over TCP
  // The protocol tells its clients where to connect, so it has the settings advertised_*.
  bool advertises_address = false;
  // A client is told the addresses of the listener through which it came: advertised_listeners.*.
  bool advertises_each_listener = false;
  // A subscription may have a queue whose name begins with the key prefix and "-subscription-".
  bool has_subscription_queues = true;
  // RabbitMQ's plugin for its part of the HTTP API, if it has one. Enabling that enables this.
  std::string_view management_name{};

  // Its settings, besides those of its listeners. Null: none.
  std::vector<Setting> (*rows)() = nullptr;
  // The beginnings of those keys that RabbitMQ does not have, after the prefix.
  std::span<const std::string_view> own_keys{};
  // For advanced.config: the beginning of a path below the plugin's name, and that of its key.
  std::span<const TextPair> erlang_names{};
  // For advanced.config: returns the key and value for a term of a special form. Null: none has.
  std::optional<TextPair> (*translate_term)(std::string_view key, const Term& value) = nullptr;

  ConnectionListing connections{};

  constexpr bool is_websocket() const { return base != nullptr; }
  // The plugin that describes the protocol itself.
  constexpr const Plugin& protocol() const { return is_websocket() ? *base : *this; }
  std::string key(std::string_view rest) const {
    return std::string(key_prefix).append(".").append(rest);
  }
};

}  // namespace warren::config
