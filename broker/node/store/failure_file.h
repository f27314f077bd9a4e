// FailureFile: records which log entry or snapshot has crashed the process. Only the same build
// reads the records, for the same store, so their layout is not a stored format. Any
// thread.
//
//   | owner, u64 | raft_group::Failure of group 0 | of group 1 | ...
#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "broker/raft_group/suspension.h"

namespace warren {

class FailureFile final : public raft_group::FailureRecords {
 public:
  // Discards the records of another build or `store_id`. If the file cannot be written, it logs a
  // warning and records nothing.
  FailureFile(const std::string& path, std::uint64_t store_id);
  ~FailureFile() override;
  FailureFile(const FailureFile&) = delete;
  FailureFile& operator=(const FailureFile&) = delete;

  std::optional<raft_group::Failure> find(GroupId group) const override;
  void erase(GroupId group) override;
  void on_crash(const raft_group::Failure* failure) override;

 private:
  const int descriptor_;
};

}  // namespace warren
