#include "broker/config/listener_names.h"

#include <algorithm>
#include <utility>

#include "broker/config/plugins/all_plugins.h"
#include "broker/config/values.h"

namespace warren::config {

namespace {

constexpr std::pair<std::string_view, std::string_view> listener_aliases[] = {
    {"amqp", "amqp091 amqp0.9.1 amqp0-9-1 amqp0_9_1 amqp10 amqp1.0 amqp1-0 amqp1_0"},
    {"amqp/ssl", "amqps amqp/tls amqp+tls amqp+ssl"},
    {"http", "http1 http1.1 http_api management management_ui ui"},
    {"http/prometheus", "prometheus"},
    {"clustering", "cli distribution"},
};

}  // namespace

std::string canonical_listener_name(std::string_view name) {
  std::string lowercase = lower(name);
  const auto is_among = [&](std::string_view aliases) {
    return !aliases.empty() && std::ranges::count(split(aliases, ' '), lowercase) != 0;
  };
  for (const auto& [canonical, aliases] : listener_aliases)
    if (is_among(aliases)) return std::string(canonical);
  for (const Plugin* plugin : all_plugins)
    for (const ListenerProtocol& listener : {plugin->listener, plugin->tls_listener})
      if (is_among(listener.aliases)) return std::string(listener.name);
  return lowercase;
}

}  // namespace warren::config
