// Plugin: a built-in protocol that listens only if it is enabled, as RabbitMQ's plugin of that name
// does. Plain values: any thread.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>

namespace warren::config {

struct Plugin {
  std::size_t index;
  std::string_view name, key_prefix, title;
  std::string_view listener, tls_listener;  // the protocols of its listeners in the HTTP API
  std::uint16_t default_port;
  const Plugin* base = nullptr;  // of a WebSocket plugin: the same protocol over TCP

  bool is_websocket() const { return base != nullptr; }
  std::string key(std::string_view rest) const {
    return std::string(key_prefix).append(".").append(rest);
  }
};

inline constexpr Plugin mqtt_plugin{0, "rabbitmq_mqtt", "mqtt", "MQTT", "mqtt", "mqtt/ssl", 1883};
inline constexpr Plugin stomp_plugin{1,       "rabbitmq_stomp", "stomp", "STOMP",
                                     "stomp", "stomp/ssl",      61613};
inline constexpr Plugin web_mqtt_plugin{2,          "rabbitmq_web_mqtt", "web_mqtt",
                                        "Web MQTT", "http/web-mqtt",     "https/web-mqtt",
                                        15675,      &mqtt_plugin};
inline constexpr Plugin web_stomp_plugin{3,           "rabbitmq_web_stomp", "web_stomp",
                                         "Web STOMP", "http/web-stomp",     "https/web-stomp",
                                         15674,       &stomp_plugin};
inline constexpr std::array all_plugins{&mqtt_plugin, &stomp_plugin, &web_mqtt_plugin,
                                        &web_stomp_plugin};

template <typename Value>
struct PerPlugin {
  std::array<Value, all_plugins.size()> values{};

  Value& operator[](const Plugin& plugin) { return values[plugin.index]; }
  const Value& operator[](const Plugin& plugin) const { return values[plugin.index]; }
};

// Both return null if there is none.
inline const Plugin* plugin_named(std::string_view name) {
  for (const Plugin* plugin : all_plugins)
    if (plugin->name == name) return plugin;
  return nullptr;
}

inline const Plugin* plugin_of_listener(std::string_view protocol) {
  for (const Plugin* plugin : all_plugins)
    if (plugin->listener == protocol || plugin->tls_listener == protocol) return plugin;
  return nullptr;
}

}  // namespace warren::config
