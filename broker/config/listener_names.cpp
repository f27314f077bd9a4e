#include "broker/config/listener_names.h"

#include <algorithm>
#include <utility>

#include "broker/config/values.h"

namespace warren::config {

namespace {

constexpr std::pair<std::string_view, std::string_view> listener_aliases[] = {
    {"amqp", "amqp091 amqp0.9.1 amqp0-9-1 amqp0_9_1 amqp10 amqp1.0 amqp1-0 amqp1_0"},
    {"amqp/ssl", "amqps amqp/tls amqp+tls amqp+ssl"},
    {"mqtt", "mqtt3.1 mqtt3.1.1 mqtt31 mqtt311 mqtt3_1 mqtt3_1_1 mqtt5 mqtt5.0 mqtt50"},
    {"mqtt/ssl", "mqtts mqtt/tls mqtt+tls mqtt+ssl"},
    {"stomp", "stomp1.0 stomp1.1 stomp1.2 stomp10 stomp11 stomp12 stomp1_0 stomp1_1 stomp1_2"},
    {"stomp/ssl", "stomps stomp/tls stomp+tls stomp+ssl"},
    {"http/web-mqtt", "webmqtt web-mqtt web_mqtt"},
    {"https/web-mqtt",
     "webmqtt/tls web-mqtt/tls webmqtt/ssl web-mqtt/ssl webmqtt+tls web-mqtt+tls webmqtt+ssl "
     "web-mqtt+ssl"},
    {"http/web-stomp", "webstomp web-stomp web_stomp"},
    {"https/web-stomp",
     "webstomp/tls web-stomp/tls webstomp/ssl web-stomp/ssl webstomp+tls web-stomp+tls "
     "webstomp+ssl web-stomp+ssl"},
    {"http", "http1 http1.1 http_api management management_ui ui"},
    {"http/prometheus", "prometheus"},
    {"clustering", "cli distribution"},
};

}  // namespace

std::string canonical_listener_name(std::string_view name) {
  std::string lowercase = lower(name);
  for (const auto& [canonical, aliases] : listener_aliases)
    if (std::ranges::count(split(aliases, ' '), lowercase) != 0) return std::string(canonical);
  return lowercase;
}

}  // namespace warren::config
