// The commands of rabbitmq-plugins. Nothing can be loaded or unloaded, so they change nothing but
// the event exchange. Otherwise each succeeds if the requested state already holds.
#include "broker/ctl/commands/plugins.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <boost/json/serialize.hpp>
#include <cerrno>
#include <cstdlib>
#include <filesystem>
#include <fstream>
#include <system_error>

#include "broker/base/pattern.h"
#include "broker/config/settings.h"
#include "broker/ctl/command.h"
#include "broker/ctl/progress.h"

namespace warren::ctl {

namespace {

namespace json = boost::json;

struct Plugin {
  std::string_view name;
  std::string_view protocol = "";  // of its listener, if it has one
  std::string_view settings = "";  // the settings that open and close the listener
};

constexpr std::string_view event_plugin = "rabbitmq_event_exchange";

constexpr Plugin plugins[] = {
    {"rabbitmq_amqp1_0"},
    {"rabbitmq_auth_backend_cache"},
    {"rabbitmq_auth_backend_http"},
    {"rabbitmq_auth_backend_ldap"},
    {"rabbitmq_auth_backend_oauth2"},
    {"rabbitmq_auth_mechanism_ssl"},
    {"rabbitmq_consistent_hash_exchange"},
    {"rabbitmq_delayed_message_exchange"},
    {event_plugin},
    {"rabbitmq_management", "http", "management.tcp"},
    {"rabbitmq_management_agent"},
    {"rabbitmq_message_deduplication"},
    {"rabbitmq_peer_discovery_common"},
    {"rabbitmq_peer_discovery_k8s"},
    {"rabbitmq_prometheus", "http/prometheus", "prometheus.tcp"},
    {"rabbitmq_random_exchange"},
    {"rabbitmq_recent_history_exchange"},
    {"rabbitmq_shovel"},
    {"rabbitmq_shovel_management"},
    {"rabbitmq_web_dispatch"},
};

const Plugin* find_plugin(std::string_view name) {
  const auto found = std::ranges::find(plugins, name, &Plugin::name);
  return found == std::end(plugins) ? nullptr : found;
}

// Without a node, as during an image build, `status` is null and built-in plugins count as active.
bool is_active(const Plugin& plugin, const json::value& status) {
  if (plugin.name == event_plugin) return at(at(status, "self"), "event_exchange") == true;
  return plugin.protocol.empty() || status.is_null() ||
         std::ranges::any_of(items_at(status, "listeners"), [&](const json::value& listener) {
           std::string protocol = display_text(listener, "protocol");
           if (protocol.starts_with("https")) protocol.replace(0, 5, "http");
           return protocol == plugin.protocol;
         });
}

Answer status_of(const Options& options) {
  if (options.has("--offline")) return nullptr;
  if (options.has("--online")) return fetch(options, "/api/warren/status");
  return peek(options, "/api/warren/status");
}

int list(const Options& options) {
  const auto pattern = Pattern::compile(options.arguments.empty() ? ".*" : options.argument(0));
  if (!pattern) return report_usage(pattern.error().text);
  say(options, fmt::format("Listing plugins with pattern \"{}\" ...", pattern->text()));
  const Answer status = status_of(options);
  if (!status) return status.error();
  const bool is_minimal = options.has("--minimal"), as_json = options.formatter == Formatter::json;
  if (!is_minimal) {
    say(options, " Configured: E = explicitly enabled; e = implicitly enabled");
    say(options,
        " | Status: " + (status->is_null() ? "[no node answers]"
                                           : "* = running on " + display_text(*status, "node")));
    say(options, " |/");
  }
  const std::string version = config::Settings().rabbitmq_version;
  json::array rows;
  for (const Plugin& plugin : plugins) {
    const bool enabled = is_active(plugin, *status), runs = enabled && !status->is_null();
    if (!pattern->found_in(plugin.name) ||
        (!enabled && (options.has("--enabled") || options.has("--implicitly-enabled"))))
      continue;
    if (as_json)
      rows.push_back(json::object{{"name", plugin.name},
                                  {"enabled", enabled ? "enabled" : "not_enabled"},
                                  {"running", runs},
                                  {"version", version},
                                  {"running_version", runs ? version : ""}});
    else if (is_minimal)
      fmt::print("{}\n", plugin.name);
    else
      fmt::print("[{}{}] {:33} {}\n", enabled ? 'E' : ' ', runs ? '*' : ' ', plugin.name, version);
  }
  if (!as_json) return exit_ok;
  return tell(options, "",
              {{"status", status->is_null() ? "offline" : "running"},
               {"format", is_minimal ? "minimal" : "normal"},
               {"plugins", rows}});
}

// Writes to conf.d, because a file enabled_plugins would also switch to RabbitMQ's defaults.
int configure_event_exchange(const Options& options, bool wanted) {
  namespace fs = std::filesystem;
  const char* variable = std::getenv("WARREN_CONFIG");
  const fs::path main_file =
      options.value("--config")
          .value_or(variable != nullptr && *variable != 0 ? variable : "/etc/warren/warren.conf");
  const fs::path file = main_file.parent_path() / "conf.d/event-exchange.conf";
  std::error_code error;
  if (wanted) {
    fs::create_directory(file.parent_path(), error);
    if (!error && !(std::ofstream(file) << "event_exchange.enabled = true\n" << std::flush))
      error.assign(errno, std::generic_category());
    // The node's user must be able to read it, whatever root's umask is.
    if (!error)
      fs::permissions(file, fs::perms::group_read | fs::perms::others_read, fs::perm_options::add,
                      error);
  } else if (!fs::remove(file, error) && !error) {
    return tell(options, "Plugin configuration unchanged.");
  }
  if (error)
    return report(options, exit_unavailable,
                  fmt::format("cannot change {}: {}. Run this as root (in a Dockerfile, after "
                              "'USER root'), or set WARREN_EVENT_EXCHANGE_ENABLED={} for the node.",
                              file.string(), error.message(), wanted));
  if (wanted)
    return tell(options, fmt::format("Wrote {}. It applies when the node starts.", file.string()));
  return tell(options, fmt::format("Removed {}. If the exchange exists, restart the node, and "
                                   "repeat this command without --offline.",
                                   file.string()));
}

// Ends a command by giving the event exchange the wanted state, if the command names it.
int switch_event_exchange(const Options& options, const json::value& status, bool wanted) {
  const bool is_named = std::ranges::count(options.arguments, event_plugin) != 0;
  if (is_named && options.has("--offline")) return configure_event_exchange(options, wanted);
  if (is_named && wanted && status.is_null())
    return report(options, exit_unavailable,
                  "no node answers: add --offline to enable the event exchange in this machine's "
                  "configuration");
  if (!is_named || is_active({event_plugin}, status) == wanted)
    return tell(options, "Plugin configuration unchanged.");
  const std::string path = "/api/warren/event-exchange";
  if (const int code = wanted ? put(options, path, {}) : erase(options, path); code != exit_ok)
    return code;
  return tell(options,
              fmt::format("{} is {} on all nodes.", event_plugin, wanted ? "enabled" : "disabled"));
}

// enable, set and is_enabled.
int require(const Options& options) {
  if (options.command == "enable" && options.arguments.empty() != options.has("--all"))
    return report_usage("enable takes names of plugins, or --all");
  const Answer status = status_of(options);
  if (!status) return status.error();
  for (const std::string& name : options.arguments) {
    const Plugin* plugin = find_plugin(name);
    if (plugin == nullptr)
      return report(options, exit_unavailable,
                    fmt::format("Warren does not load plugins, and has no built-in replacement for "
                                "{}. Run 'rabbitmq-plugins list' to see what is built in.",
                                name));
    if (is_active(*plugin, *status)) continue;
    if (name == event_plugin && options.command == "is_enabled")
      return report(options, exit_unavailable, name + " is not enabled");
    if (name != event_plugin)
      return report(options, exit_unavailable,
                    fmt::format("{} is built in, but its listener is off: set {}.port, and restart "
                                "the node",
                                name, plugin->settings));
  }
  if (options.command != "is_enabled") return switch_event_exchange(options, *status, true);
  const std::string text = fmt::format("Enabled: {}", fmt::join(options.arguments, ", "));
  return tell(options, text, {{"message", text}});
}

// Only a plugin with a listener has any effect while it is unused.
int disable(const Options& options) {
  if (options.arguments.empty() != options.has("--all"))
    return report_usage("disable takes names of plugins, or --all");
  const Answer status = status_of(options);
  if (!status) return status.error();
  for (const Plugin& plugin : plugins)
    if ((options.has("--all") || std::ranges::count(options.arguments, plugin.name) != 0) &&
        !plugin.protocol.empty() && is_active(plugin, *status))
      return report(options, exit_unavailable,
                    fmt::format("{} is built in, and its port stays open: use the settings {}.* to "
                                "change where it listens",
                                plugin.name, plugin.settings));
  return switch_event_exchange(options, *status, false);
}

constexpr Command plugins_table[] = {
    {"list",
     Help("Lists the RabbitMQ plugins whose features are built in", "--enabled",
          "PATTERN is a regular expression for the plugins' names."),
     "[-E|--enabled] [-e|--implicitly-enabled] [-m|--minimal] [-v|--verbose] [--offline] [PATTERN]",
     0, 1, list},
    {"is_enabled", Help("Checks that the named plugins are built in and active", "rabbitmq_shovel"),
     "[--online] [--offline] PLUGIN...", 1, any_number, require},
    {"enable",
     Help("Succeeds if the named plugins are built in and active", "rabbitmq_management",
          "It enables rabbitmq_event_exchange, if that is named. Otherwise it changes nothing, "
          "because Warren does not load plugins."),
     "[--online] [--offline] [--all] [PLUGIN...]", 0, any_number, require},
    {"set",
     Help("Succeeds if the named plugins are built in and active",
          "rabbitmq_management rabbitmq_prometheus",
          "It acts like enable. Plugins that are not named stay active."),
     "[--online] [--offline] [PLUGIN...]", 0, any_number, require},
    {"disable",
     Help("Succeeds unless a named plugin has an open port", "rabbitmq_shovel",
          "It disables only rabbitmq_event_exchange. A port is closed by the node's settings."),
     "[--online] [--offline] [--all] [PLUGIN...]", 0, any_number, disable},
};

}  // namespace

json::array active_plugins(const json::value& status) {
  json::array names;
  for (const Plugin& plugin : plugins)
    if (is_active(plugin, status)) names.emplace_back(plugin.name);
  return names;
}

std::span<const Command> plugin_commands() {
  return plugins_table;
}

}  // namespace warren::ctl
