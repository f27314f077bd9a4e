#include "broker/config/plugins/plugin_listeners.h"

#include <gmock/gmock.h>

#include "broker/config/effective.h"
#include "broker/config/listener_names.h"
#include "broker/config/load.h"
#include "broker/config/tables/rows.h"
#include "broker/config/tls_listeners.h"

namespace warren::config {
namespace {

void expect_plugin_settings(const Sources& sources,
                            const std::map<std::string, std::string>& expected) {
  const Reading reading = read_settings(sources);
  EXPECT_EQ(reading.problems(), "");
  auto shown = effective_settings(reading.settings);
  for (const auto& [key, value] : expected)
    EXPECT_EQ(shown[key], value) << key;
}

TEST(PluginListeners, OnlyThePluginsNameEnablesItsBaseToo) {
  expect_plugin_settings({.environment = {{"RABBITMQ_ENABLED_PLUGINS", "rabbitmq_web_mqtt"},
                                          {"WARREN_WEB_STOMP_ENABLED", "true"}}},
                         {{"mqtt.enabled", "true"},
                          {"web_mqtt.enabled", "true"},
                          {"stomp.enabled", "false"},
                          {"web_stomp.enabled", "true"}});
}

TEST(PluginListeners, TheDefaultPortAppliesUnlessAnotherIsSet) {
  expect_plugin_settings({.files = {{"warren.conf", R"(
mqtt.listeners.tcp.1 = 1884
web_mqtt.tcp.ip = 10.0.0.1
web_stomp.tcp.port = none
web_stomp.tcp.ip = 10.0.0.1)"}}},
                         {{"mqtt.listeners.tcp.1", "0.0.0.0:1884"},
                          {"mqtt.listeners.tcp.default", ""},
                          {"stomp.listeners.tcp.default", "0.0.0.0:61613"},
                          {"web_mqtt.tcp.listener", "10.0.0.1:15675"},
                          {"web_stomp.tcp.listener", "none"}});
}

TEST(PluginListeners, ErlangSettingsAreTranslated) {
  expect_plugin_settings({.files = {{"rabbitmq.config", R"([
{rabbitmq_mqtt, [{tcp_listeners, []}, {max_session_expiry_interval_seconds, infinity}]},
{rabbitmq_stomp, [{tcp_listeners, [{"10.0.0.1", 7}]},
                  {default_user, [{login, "a"}, {passcode, "b"}]}]},
{rabbitmq_web_mqtt, [{tcp_config, []}, {ssl_config, [{port, 8}, {certfile, "/c"}]}]}].)"}}},
                         {{"mqtt.listeners.tcp", "none"},
                          {"mqtt.max_session_expiry_interval_seconds", "4294967295"},
                          {"stomp.listeners.tcp.1", "10.0.0.1:7"},
                          {"stomp.default_user", "a"},
                          {"stomp.default_pass", "********"},
                          {"web_mqtt.tcp.listener", "none"},
                          {"web_mqtt.ssl.certfile", "/c"}});
}

TEST(PluginListeners, UnusableSettingsStopTheStart) {
  const std::pair<const char*, const char*> cases[] = {
      {"mqtt.listeners.ssl.default = 8883", "needs ssl_options.certfile"},
      {"web_stomp.ssl.port = 15673", "needs web_stomp.ssl.certfile"},
      {"stomp.enabled = true\nstomp.proxy_protocol = true", "stomp.proxy_protocol needs"},
      {"web_mqtt.enabled = true\nweb_mqtt.ws_path = ws", "must begin with /"},
      {"web_mqtt.enabled = true\nweb_mqtt.allow_origins.1 = https://a.example/",
       "is not an origin"},
      {"mqtt.enabled = true\nmqtt.listeners.tcp = 1883", "none"},
      {"web_mqtt.enabled = true\nmqtt.allow_anonymous = never", "mqtt.allow_anonymous"},
      {"mqtt.enabled = perhaps", "mqtt.enabled"},
  };
  for (const auto& [lines, problem] : cases)
    EXPECT_THAT(read_settings({.files = {{"warren.conf", lines}}}).problems(),
                testing::HasSubstr(problem));
}

TEST(PluginListeners, SettingsThatWereOnceIgnoredStopOnlyThePlugin) {
  for (const char* line : {"mqtt.default_pass = encrypted:abc", "mqtt.prefetch = undefined",
                           "web_mqtt.proxy_protocol = true", "web_mqtt.allow_origins.1 = *"}) {
    Sources sources{.files = {{"rabbitmq.conf", line}}};
    sources.environment.emplace_back("RABBITMQ_ENABLED_PLUGINS", "rabbitmq_web_mqtt");
    const Reading reading = read_settings(sources);
    EXPECT_EQ(reading.problems(), "");
    EXPECT_THAT(reading.report.notices,
                testing::Contains(testing::HasSubstr("rabbitmq_web_mqtt cannot be enabled")));
    EXPECT_NE(plugin_problem(reading.settings, web_mqtt_plugin), "") << line;
  }
}

TEST(PluginListeners, SpecialErlangTermsAreTranslated) {
  expect_plugin_settings(
      {.files = {{"rabbitmq.config", R"([
{rabbitmq_mqtt, [{message_interceptors, [{rabbit_mqtt_msg_interceptor_client_id, #{}}]}]},
{rabbitmq_stomp, [{default_user, []}]}].)"}}},
      {{"mqtt.message_interceptors.incoming.set_client_id_annotation.enabled", "true"},
       {"stomp.default_user", "none"}});
}

TEST(PluginListeners, EveryPluginIsKnownToTheGuards) {
  const Settings settings;
  const std::vector<TlsListenerKind> kinds = tls_listener_kinds(settings);
  for (const Plugin* plugin : all_plugins) {
    const auto kind = std::ranges::find(kinds, plugin, &TlsListenerKind::plugin);
    ASSERT_NE(kind, kinds.end()) << plugin->name;
    EXPECT_EQ(&kind->options, &settings.plugins[*plugin].tls_options);
    for (const ListenerProtocol& listener : {plugin->listener, plugin->tls_listener}) {
      EXPECT_EQ(plugin_of_listener(listener.name), plugin);
      if (listener.aliases.empty()) continue;
      for (const std::string_view alias : split(listener.aliases, ' '))
        EXPECT_EQ(canonical_listener_name(alias), listener.name);
    }
  }
}

// A listener with settings of its own fails here until tls_listener_kinds() has it.
TEST(PluginListeners, EveryCertificateOfAListenerIsKnownToTheGuards) {
  const Settings settings;
  const std::vector<TlsListenerKind> kinds = tls_listener_kinds(settings);
  for (const Setting& setting : all_settings()) {
    const std::string& key = setting.key;
    const bool is_outgoing = key.starts_with("auth_") || key.starts_with("trust_store.");
    if (!key.ends_with(".certfile") || is_outgoing || key == "cluster.tls.certfile") continue;
    EXPECT_TRUE(std::ranges::any_of(kinds, [&](const TlsListenerKind& kind) {
      return key.starts_with(kind.key_prefix + ".");
    })) << key;
  }
}

TEST(PluginListeners, EveryPlainPortIsKnownToTheGuards) {
  for (const Setting& setting : all_settings()) {
    std::string key = setting.key;
    if (key.contains(".advertised_")) continue;
    if (key.ends_with("listeners.tcp.$name"))
      key.replace(key.find('$'), key.size(), "default");
    else if (!key.ends_with(".tcp.port"))
      continue;
    const Settings settings = read_settings({.files = {{"warren.conf", key + " = 4711"}}}).settings;
    std::ptrdiff_t found = 0;
    for (const TlsListenerKind& kind : tls_listener_kinds(settings))
      found += std::ranges::count(kind.plain.endpoints, 4711, &Endpoint::port);
    EXPECT_EQ(found, 1) << key;
  }
}

TEST(PluginListeners, TheAdvertisedAddressDefaultsToTheNodesHostAndTheListenersPort) {
  Plugin plugin = stomp_plugin;
  plugin.advertises_address = true;
  Settings settings = read_settings({.files = {{"warren.conf", "node.name = one@inner"}}}).settings;
  const auto set = [&](std::string_view key, std::string_view value) {
    const tables::Rows rows = tables::plugin_listener_rows(plugin);
    const auto row = std::ranges::find(rows, plugin.key(key), &Setting::key);
    return row == rows.end() ? "unknown" : std::get<Assign>(row->field)(settings, "", value);
  };
  const auto address = [&](Transport transport) {
    return advertised_address(settings, plugin, transport).value_or(Endpoint()).text();
  };
  EXPECT_EQ(address(Transport::tcp), "inner:61613");
  EXPECT_FALSE(advertised_address(settings, plugin, Transport::tls));

  settings.plugins[plugin].tls["default"].port = 61614;
  EXPECT_EQ(set("advertised_host", "outer"), "");
  EXPECT_EQ(set("advertised_port", "7"), "");
  EXPECT_EQ(address(Transport::tcp), "outer:7");
  EXPECT_EQ(address(Transport::tls), "outer:61614");

  EXPECT_EQ(set("advertised_tls_host", "[::1]"), "");
  EXPECT_EQ(set("advertised_tls_port", "8"), "");
  EXPECT_EQ(address(Transport::tls), "[::1]:8");
  EXPECT_THAT(set("advertised_port", "65536"), testing::HasSubstr("65535"));
  std::map<std::string, std::string> shown;
  show_plugin_listeners(settings, plugin, shown);
  EXPECT_EQ(shown["stomp.advertised_host"], "outer");
  EXPECT_EQ(shown["stomp.advertised_tls_port"], "8");

  plugin.advertises_address = false;
  EXPECT_EQ(set("advertised_host", "outer"), "unknown");
}

}  // namespace
}  // namespace warren::config
