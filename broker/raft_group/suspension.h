// Suspension: decides when a replica stops applying its log, because one entry, one snapshot or
// its work as the leader has crashed the process twice. Owned by its Group; pure if the records
// are. docs/internals/decisions/0061-suspended-replicas.md.
#pragma once

#include <chrono>
#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <string_view>

#include "broker/base/clock.h"
#include "broker/base/ids.h"
#include "raft/types.h"

namespace warren::raft_group {

// Applying an entry, loading a snapshot, or leading.
struct Step {
  raft::Index index;
  raft::Term term;
  bool is_snapshot = false;
  bool is_leading = false;
  bool operator==(const Step&) const = default;
};

struct Failure {
  GroupId group;
  Step step;
  std::uint32_t crashes = 0;
  bool never_succeeded = false;  // false if that is not certain
};

// Keeps each group's last failure for later processes of the same build. Any thread.
class FailureRecords {
 public:
  virtual ~FailureRecords() = default;
  virtual std::optional<Failure> find(GroupId group) const = 0;
  virtual void erase(GroupId group) = 0;
  // Sets the record that is stored if a bug crashes this thread. A null pointer clears it.
  virtual void on_crash(const Failure* failure) = 0;
};

// An entry that begins with this empties the state, and its other bytes are then applied as an
// ordinary entry. It needs feature level 5.
inline constexpr std::string_view reset_marker = "\xfereset";

class Suspension {
 public:
  static constexpr std::uint32_t crash_limit = 2;
  // A client may have caused a leader's crashes, so they count only for this long after the start.
  static constexpr std::chrono::minutes leader_crash_memory{10};

  // Without records, no step is ever blocked.
  Suspension(GroupId group, FailureRecords* records);
  // Earlier processes may have applied the entries up to this one.
  void set_stored_last(raft::Index last) { stored_last_ = last; }

  bool is_blocked(const Step& step) const {
    return recorded_ && recorded_->step == step && recorded_->crashes >= crash_limit;
  }
  // A crash or an exception in `work` counts against the step.
  void attempt(const Step& step, const auto& work) noexcept {
    const Failure failure = failure_of(step);
    if (records_ != nullptr) records_->on_crash(&failure);
    const bool has_succeeded = work();
    if (records_ != nullptr) records_->on_crash(nullptr);
    if (has_succeeded && failure.crashes > 1) forget();
  }
  // Returns a function for any thread. A crash or an exception in it counts against the step.
  std::function<void()> guarded(const Step& step, std::function<void()> work) const;

  // A crash between these calls counts against leading. They may be nested.
  void begin_leader_work();
  void end_leader_work();
  bool may_lead() const { return leader_crashes() < crash_limit; }
  void forget_leader_crashes();
  void tick(BootTime now);

  // `error` is for a step that has failed without a crash.
  void begin(const Step& step, std::string error = {});
  void on_ignored(const raft::Entry& entry);
  void end() { current_.reset(); }

  const std::optional<Failure>& current() const { return current_; }
  // Failure::never_succeeded, before on_ignored() has seen the later entries.
  bool is_recorded_as_never_succeeded() const {
    return current_ && is_blocked(current_->step) && recorded_->never_succeeded;
  }
  const std::string& error() const { return error_; }
  // False once a snapshot that was meant to repair the replica has crashed it too. Also false
  // while the repaired replica would be suspended again as soon as it is elected.
  bool takes_snapshots() const {
    return !current_ || (current_->crashes <= crash_limit && may_lead());
  }

 private:
  Failure failure_of(const Step& step) const;
  void forget();
  std::uint32_t leader_crashes() const;

  const GroupId group_;
  FailureRecords* const records_;
  std::optional<Failure> recorded_, current_;
  std::string error_;
  raft::Index stored_last_;
  Failure leader_failure_;
  std::uint32_t leader_depth_ = 0;
  std::optional<BootTime> started_;
};

}  // namespace warren::raft_group
