// CommitHold: keeps the coordinators of Kafka's transactions from deciding commits. A hold ends by
// itself after its duration. One thread. docs/internals/decisions/0070-transactions-in-backups.md.
#pragma once

#include <chrono>
#include <cstdint>
#include <map>
#include <string>

#include "broker/ctl/backup/cluster_api.h"

namespace warren::ctl::backup {

class CommitHold {
 public:
  CommitHold(const Options& options, std::chrono::milliseconds duration)
      : options_(options), duration_(duration), deadline_(Clock::now() + duration) {}

  // Waits, within the duration, until the group's decided commits have all their markers.
  Checked<> begin(const std::string& group);
  Checked<> end(const std::string& group);

  bool has_seen_commits() const;  // since the cluster was created
  bool has_all_markers() const { return has_all_markers_; }
  // True if no group has decided a commit between begin() and end().
  bool has_lasted() const { return has_lasted_; }

 private:
  Checked<Reply> hold(const std::string& group, std::chrono::milliseconds duration) const;

  const Options& options_;
  const std::chrono::milliseconds duration_;
  const Clock::time_point deadline_;
  std::map<std::string, std::int64_t> commits_;  // by group
  bool has_all_markers_ = true, has_lasted_ = true;
};

}  // namespace warren::ctl::backup
