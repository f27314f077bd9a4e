// DataDirectory: the files in data_dir that outlive the store: stores that were set aside, the plan
// for rejoining the cluster, how the cluster port is protected, and the enabled plugins.
// docs/internals/storage-format.md lists the files. Main thread.
#pragma once

#include <filesystem>
#include <set>
#include <string>
#include <vector>

#include "broker/base/ids.h"
#include "broker/base/result.h"

namespace warren {

class DataDirectory {
 public:
  explicit DataDirectory(std::filesystem::path path) : path_(std::move(path)) {}

  // Creates the directory `store` if it is missing. From then on, only the owner and the group can
  // read the node's data: see store/file_modes.h.
  Result<void> prepare_store() const;

  enum class OldStore : bool { forgotten, kept };
  // Makes the next start set this disk's store aside and join through `seeds`. Returns where the
  // store will be moved.
  Result<std::string> plan_join(DiskId disk, OldStore old,
                                const std::vector<std::string>& seeds) const;
  // Call it before the store is opened. Returns the seeds, or none if no join is planned.
  Result<std::vector<std::string>> begin_join() const;
  // Call it once the node is in sync. Deletes the plan and the forgotten stores.
  void end_join() const;
  bool has_join_plan() const;

  // The --restore-archive request that needs no repeating while the node has data, or an empty
  // string.
  std::string completed_restore() const;
  Result<void> set_completed_restore(const std::string& request) const;
  Result<void> replace_empty_store(const std::filesystem::path& by) const;

  // The node's vote for the one that bootstraps the cluster, or an empty string.
  std::string bootstrap_vote() const;
  Result<void> set_bootstrap_vote(const std::string& vote) const;

  // Whether the store's node was removed from its cluster. The mark is set aside with the store.
  bool was_removed() const;
  Result<void> set_removed(bool removed) const;

  bool needs_secret() const;
  Result<void> set_needs_secret(bool needs) const;
  // Whether `cluster.tls = only` has taken effect.
  bool needs_tls() const;
  Result<void> set_needs_tls(bool needs) const;
  // Whether the node last started alone, with a secret of its own.
  bool is_loopback_only() const;
  Result<void> set_loopback_only(bool only) const;
  // Whether an operator enabled the plugin while the node ran.
  bool has_plugin(std::string_view name) const;
  Result<void> set_plugin(std::string_view name, bool enabled) const;
  // Whether has_plugin() is complete. Otherwise the node's previous disk may have had more.
  bool has_all_plugins() const;
  Result<void> set_has_all_plugins() const;

  // The web sessions that have ended, but are still in the catalog. The setter may be called on one
  // other thread.
  std::set<std::string> ended_sessions() const;
  Result<void> set_ended_sessions(const std::set<std::string>& names) const;

  // Returns the alarm's text and how to clear it, or an empty string if there is no alarm.
  std::string data_loss_alarm() const;
  Result<void> raise_data_loss_alarm(const std::string& text) const;

 private:
  Result<void> write(const char* name, const std::string& text) const;
  Result<void> set_mark(const char* name, bool present) const;

  const std::filesystem::path path_;
};

}  // namespace warren
