// DataFolder: what lies beside the store in data_dir and outlives it: stores that were set aside,
// the way back to the cluster, and whether it asks for its secret. docs/storage-format.md lists the
// files. Main thread.
#pragma once

#include <filesystem>
#include <string>
#include <vector>

#include "broker/base/ids.h"
#include "broker/base/result.h"

namespace warren {

class DataFolder {
 public:
  explicit DataFolder(std::filesystem::path path) : path_(std::move(path)) {}

  enum class OldStore : bool { forgotten, kept };
  // The next start sets this disk's store aside, and joins through `seeds`. Returns where to.
  Result<std::string> plan_join(DiskId disk, OldStore old,
                                const std::vector<std::string>& seeds) const;
  // Before the store is opened. Returns the seeds; none: no join is planned.
  Result<std::vector<std::string>> begin_join() const;
  // The node is in sync: the plan and forgotten stores are deleted.
  void end_join() const;

  bool needs_secret() const;
  Result<void> set_needs_secret(bool needs) const;

 private:
  Result<void> write(const char* name, const std::string& text) const;

  const std::filesystem::path path_;
};

}  // namespace warren
