#include "broker/node/cluster_defaults.h"

#include <utility>

#include "broker/catalog/bootstrap_level.h"
#include "broker/runtime/log.h"

namespace warren {

ClusterDefaults::ClusterDefaults(const config::Settings& current, const config::Report& report)
    : current_(current),
      directory_(current.data_dir),
      legacy_{report.image_restricts_guest, {}, report.restricted_bitnami_user},
      is_current_(!directory_.has_store() || directory_.has_current_defaults()) {
  for (const config::Plugin* plugin : config::all_plugins)
    if (const config::PluginListeners& listeners = current.plugins[*plugin];
        plugin->needs_own_switch && listeners.enabled && !listeners.is_explicit)
      legacy_.ignored_plugins.push_back(plugin);
}

config::Settings ClusterDefaults::settings() const {
  config::Settings settings = current_;
  if (is_current_) return settings;
  if (legacy_.opens_guest) std::erase(settings.loopback_users, "guest");
  std::erase(settings.loopback_users, legacy_.open_bitnami_user);
  for (const config::Plugin* plugin : legacy_.ignored_plugins)
    settings.plugins[*plugin].enabled = false;
  return settings;
}

bool ClusterDefaults::adopt(const catalog::Snapshot& catalog) {
  const bool was_current = std::exchange(is_current_, catalog::has_current_defaults(catalog));
  // A full disk must not prevent the start.
  if (directory_.has_current_defaults() != is_current_)
    if (const auto marked = directory_.set_current_defaults(is_current_); !marked)
      runtime::log_warning("{}", marked.error().text);
  return was_current != is_current_ && (legacy_.opens_guest || !legacy_.open_bitnami_user.empty() ||
                                        !legacy_.ignored_plugins.empty());
}

}  // namespace warren
