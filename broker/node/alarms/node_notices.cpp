#include "broker/node/alarms/node_notices.h"

#include <fmt/format.h>

#include <algorithm>
#include <set>
#include <string>

namespace warren {

std::vector<inspect::NodeNotice> find_notices(const config::Settings& settings,
                                              const std::vector<inspect::RevocationList>& lists) {
  std::vector<inspect::NodeNotice> notices;
  notices.reserve(settings.unknown_keys.size() + lists.size());
  for (const config::UnknownKey& key : settings.unknown_keys)
    notices.push_back({settings.node_name, "unknown_setting",
                       fmt::format("{}{} is not a setting, and is ignored. The nearest is {}",
                                   key.place, key.name, key.nearest),
                       "Correct or remove it, and restart the node"});
  std::set<std::string> seen;  // listeners may share files
  for (const inspect::RevocationList& list : lists)
    if (list.is_due && seen.insert(list.state).second)
      notices.push_back({settings.node_name, "expiring_crl", list.state,
                         "Replace the file with a current list from that CA. The node reloads it "
                         "without a restart"});
  return notices;
}

std::vector<inspect::NodeNotice> find_legacy_notices(
    const config::Settings& settings, const LegacyDefaults& legacy,
    const catalog::Snapshot& catalog, const std::vector<const config::Plugin*>& enabled_plugins) {
  std::vector<inspect::NodeNotice> notices;
  const auto add = [&](const std::string& effect, const std::string& key) {
    notices.push_back(
        {settings.node_name, "legacy_default",
         effect + ", because the cluster was created by release 0.4.0 or older",
         fmt::format("Set {} to true, as in a new cluster, or to false, and restart the node",
                     key)});
  };
  if (legacy.opens_guest && catalog.user("guest") != nullptr)
    add("guest can log in from any host, unlike in RabbitMQ's image with these files",
        "loopback_users.guest");
  if (const std::string& user = legacy.open_bitnami_user; catalog.user(user) != nullptr)
    add(fmt::format(
            "'{}' was created with Bitnami's well-known password and can log in from any host",
            user),
        "loopback_users." + user);
  for (const config::Plugin* plugin : legacy.ignored_plugins)
    if (std::ranges::count(enabled_plugins, plugin) == 0)
      add(fmt::format("{} in enabled_plugins is ignored", plugin->name), plugin->key("enabled"));
  return notices;
}

std::vector<inspect::NodeNotice> with_cleaner_notice(std::vector<inspect::NodeNotice> notices,
                                                     const config::Settings& settings,
                                                     const metrics::CleanerReading& cleaner) {
  if (cleaner.stuck_streams == 0) return notices;
  const std::string others = cleaner.stuck_streams == 1
                                 ? ""
                                 : fmt::format(". {} streams are stuck", cleaner.stuck_streams);
  notices.push_back(
      {settings.node_name, "cleaner_stuck", cleaner.problem + others,
       "Resolve that, or the topic keeps growing. The cleaner tries again by itself"});
  return notices;
}

}  // namespace warren
