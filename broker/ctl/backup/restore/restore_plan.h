// Decides which definitions a restore creates, and which queue gets the messages of each queue in
// the backup. Pure.
#pragma once

#include <boost/json/object.hpp>
#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>

#include "broker/ctl/backup/files.h"

namespace warren::ctl::backup {

// Without a vhost, everything is selected.
struct Selection {
  std::optional<std::string> vhost, queue, to_vhost, to_queue;
};

struct Destination {
  std::string vhost, name;
  bool is_hidden = false;  // as in queue::RestoreItem
  bool exists = false;
  bool has_messages = false;  // not set by plan_restore()
};

struct RestorePlan {
  boost::json::object definitions;
  std::map<std::uint64_t, Destination> destinations;  // by queue id in the backup
  std::set<std::int64_t> groups;                      // that had those queues
  std::size_t shovels = 0;
};

// `saved` is the backup's definitions, with the manifest's "deleted_queues". A partial restore
// changes nothing that the target's definitions, `present`, already have.
Checked<RestorePlan> plan_restore(const boost::json::value& saved,
                                  const boost::json::value& present, const Selection& selection);

}  // namespace warren::ctl::backup
