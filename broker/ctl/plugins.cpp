// The verbs of rabbitmq-plugins. Nothing can be loaded or unloaded, so they change nothing: each
// succeeds where things are as it would leave them.
#include "broker/ctl/plugins.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <boost/json/serialize.hpp>

#include "broker/base/pattern.h"
#include "broker/config/settings.h"
#include "broker/ctl/progress.h"
#include "broker/ctl/verbs.h"

namespace warren::ctl {

namespace {

namespace json = boost::json;

struct Plugin {
  std::string_view name;
  std::string_view protocol = "";  // of its listener, if it has one
  std::string_view settings = "";  // that open and close that
};

constexpr Plugin plugins[] = {
    {"rabbitmq_consistent_hash_exchange"},
    {"rabbitmq_delayed_message_exchange"},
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

// Without a node, as where an image is built, `status` is null: what is built in counts.
bool is_active(const Plugin& plugin, const json::value& status) {
  return plugin.protocol.empty() || status.is_null() ||
         std::ranges::any_of(list_at(status, "listeners"), [&](const json::value& listener) {
           return text_at(listener, "protocol") == plugin.protocol;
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
  if (!is_minimal)
    say(options, " Configured: E = explicitly enabled; e = implicitly enabled\n | Status: " +
                     (status->is_null() ? "[no node answers]"
                                        : "* = running on " + text_at(*status, "node")) +
                     "\n |/");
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

// enable, set and is_enabled.
int require(const Options& options) {
  if (options.verb == "enable" && options.arguments.empty() != options.has("--all"))
    return report_usage("enable takes names of plugins, or --all");
  const Answer status = status_of(options);
  if (!status) return status.error();
  for (const std::string& name : options.arguments) {
    const Plugin* plugin = find_plugin(name);
    if (plugin == nullptr)
      return report(options, exit_unavailable,
                    fmt::format("Warren loads no plugins, and has nothing in the place of {}. "
                                "'rabbitmq-plugins list' names what is built in.",
                                name));
    if (!is_active(*plugin, *status))
      return report(options, exit_unavailable,
                    fmt::format("{} is built in, but its listener is off: set {}.port, and restart "
                                "the node",
                                name, plugin->settings));
  }
  if (options.verb != "is_enabled") return tell(options, "Plugin configuration unchanged.");
  const std::string text = fmt::format("Enabled: {}", fmt::join(options.arguments, ", "));
  return tell(options, text, {{"message", text}});
}

// Only a listener does anything before somebody uses it.
int disable(const Options& options) {
  if (options.arguments.empty() != options.has("--all"))
    return report_usage("disable takes names of plugins, or --all");
  const Answer status = status_of(options);
  if (!status) return status.error();
  for (const Plugin& plugin : plugins)
    if ((options.has("--all") || std::ranges::count(options.arguments, plugin.name) != 0) &&
        !plugin.protocol.empty() && is_active(plugin, *status))
      return report(options, exit_unavailable,
                    fmt::format("{} is built in, and its port stays open: the settings {}.* decide "
                                "where it listens",
                                plugin.name, plugin.settings));
  return tell(options, "Plugin configuration unchanged.");
}

constexpr Verb verbs[] = {
    {"list", "The plugins of RabbitMQ whose work is built in",
     "[-E|--enabled] [-e|--implicitly-enabled] [-m|--minimal] [-v|--verbose] [--offline] [PATTERN]",
     0, 1, list},
    {"is_enabled", "Are these built in, and at work?", "[--online] [--offline] PLUGIN...", 1,
     any_number, require},
    {"enable", "The same: nothing can be loaded", "[--online] [--offline] [--all] [PLUGIN...]", 0,
     any_number, require},
    {"set", "The same; the others stay too", "[--online] [--offline] [PLUGIN...]", 0, any_number,
     require},
    {"disable", "Fails for those that keep a port open",
     "[--online] [--offline] [--all] [PLUGIN...]", 0, any_number, disable},
};

}  // namespace

json::array active_plugins(const json::value& status) {
  json::array names;
  for (const Plugin& plugin : plugins)
    if (is_active(plugin, status)) names.emplace_back(plugin.name);
  return names;
}

std::span<const Verb> plugin_verbs() {
  return verbs;
}

}  // namespace warren::ctl
