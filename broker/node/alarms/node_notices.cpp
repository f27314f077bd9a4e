#include "broker/node/alarms/node_notices.h"

#include <fmt/format.h>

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
