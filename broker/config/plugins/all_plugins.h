// The list of all plugins, and the lookups in it. Plain values: any thread.
#pragma once

#include <array>
#include <cstddef>
#include <string_view>

#include "broker/config/plugins/kafka/kafka_plugin.h"
#include "broker/config/plugins/mqtt/mqtt_plugin.h"
#include "broker/config/plugins/plugin.h"
#include "broker/config/plugins/stomp/stomp_plugin.h"
#include "broker/config/plugins/stream_protocol/stream_protocol_plugin.h"

namespace warren::config {

// A base precedes its WebSocket plugin.
inline constexpr std::array all_plugins{&mqtt_plugin,  &stomp_plugin,    &stream_protocol_plugin,
                                        &kafka_plugin, &web_mqtt_plugin, &web_stomp_plugin};

// The fields that the plugins' rows point to.
struct ProtocolSettings : MqttSettings, StompSettings, StreamProtocolSettings, KafkaSettings {};

template <typename Value>
struct PerPlugin {
  std::array<Value, all_plugins.size()> values{};

  Value& operator[](const Plugin& plugin) { return values.at(index_of(plugin)); }
  const Value& operator[](const Plugin& plugin) const { return values.at(index_of(plugin)); }

  static std::size_t index_of(const Plugin& plugin) {
    std::size_t index = 0;
    while (index < all_plugins.size() && all_plugins[index]->name != plugin.name)
      ++index;
    return index;
  }
};

// Both return null if there is none.
inline const Plugin* plugin_named(std::string_view name) {
  for (const Plugin* plugin : all_plugins)
    if (plugin->name == name) return plugin;
  return nullptr;
}

inline const Plugin* plugin_of_listener(std::string_view protocol) {
  for (const Plugin* plugin : all_plugins)
    if (plugin->listener.name == protocol || plugin->tls_listener.name == protocol) return plugin;
  return nullptr;
}

}  // namespace warren::config
