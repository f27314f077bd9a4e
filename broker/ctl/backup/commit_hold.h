// CommitHold: keeps the coordinators of Kafka's transactions from deciding commits. A hold ends by
// itself after its duration. One thread. docs/internals/decisions/0070-transactions-in-backups.md.
#pragma once

#include <chrono>
#include <cstdint>
#include <map>
#include <set>
#include <string>

#include "broker/ctl/backup/cluster_api.h"

namespace warren::ctl::backup {

class CommitHold {
 public:
  CommitHold(const Options& options, std::chrono::milliseconds duration)
      : options_(options), duration_(duration) {}

  // Also renews the hold, and asks again whether the group's commits have all their markers.
  Checked<> begin(const std::string& group);
  Checked<> end(const std::string& group);

  bool has_seen_commits() const;  // since the cluster was created
  bool has_all_markers() const { return lacking_markers_.empty(); }
  // True if no group has decided a commit between begin() and end().
  bool has_lasted() const { return has_lasted_; }

 private:
  Checked<Reply> hold(const std::string& group, std::chrono::milliseconds duration) const;

  const Options& options_;
  const std::chrono::milliseconds duration_;
  std::map<std::string, std::int64_t> commits_;  // by group
  std::set<std::string> lacking_markers_;        // groups
  bool has_lasted_ = true;
};

}  // namespace warren::ctl::backup
