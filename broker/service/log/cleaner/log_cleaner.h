// LogCleaner: a node's cleaner of compacted topics. It runs one CleaningPass at a time, for the
// streams that the node leads: it reads their rows, passes them to a thread of its own, and commits
// the commands. Owned by Backend; lives on one reactor, and is destroyed after that has stopped.
// docs/internals/decisions/0055-the-cleaner.md.
#pragma once

#include <atomic>
#include <cstdint>
#include <deque>
#include <functional>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <vector>

#include "broker/runtime/timer.h"
#include "broker/service/backend/group_key.h"
#include "broker/service/backend/part_worker.h"
#include "broker/service/callback_guard.h"
#include "broker/service/log/cleaner/backup_pause.h"
#include "broker/service/log/cleaner/cleaning_backlog.h"
#include "broker/service/log/cleaner/cleaning_pass.h"
#include "broker/service/log/log.h"

namespace warren::service {

class LogCleaner final : private GroupSink {
 public:
  // These belong to one reactor, and outlive the cleaner.
  struct Ports {
    runtime::Scheduler& reactor;
    Groups& groups;
    Definitions& definitions;
    Log& log;
    std::shared_ptr<MemoryBudget> memory;
  };

  LogCleaner(CleanerConfig config, const Ports& ports);

  // Passes the reports of the leaders on any reactor to this cleaner.
  std::unique_ptr<PartWorker> make_worker();
  // A leader on this node has found the stream due.
  void on_due(QueueId stream);
  // For a Regrouper, which must not change rows during a pass. `begin` is called on this reactor
  // between passes, and nothing else begins until end_turn(). Both may be called on any thread.
  void request_turn(std::function<void()> begin);
  void end_turn(std::uint64_t regrouped_bytes);
  // Abandons the pass that is under way, and begins no other.
  void stop();
  bool is_stopped() const { return is_stopped_; }  // any thread

 private:
  struct Job {
    QueueId stream;
    GroupId group;
    std::shared_ptr<CleaningPass> pass;
    std::optional<CleanedRows> cleaned;  // waits to be sent, or for its outcome
    CallbackGuard guard;
  };

  void begin_next();
  void begin_job();
  void on_plan(const Result<std::optional<Bytes>>& answer);
  // Commits or reads what is next, once the pace and backups allow it.
  void advance();
  void on_page(Result<LogPage> page);
  void read_parts(LogItem item, std::vector<Bytes> parts);
  void process(std::vector<StoredRow> rows);
  void commit();
  queue::Publish publish_of(records::CleanedBatch batch);
  void on_outcomes(std::span<const queue::CommandOutcome> outcomes) override;
  void on_committed();

  void fail_job(const std::string& reason);
  void end_job();
  std::string name_of(QueueId stream) const;
  void charge(std::uint64_t bytes);
  void report();
  runtime::Scheduler& worker();

  const CleanerConfig config_;
  const Ports ports_;
  CleaningBacklog backlog_;
  std::optional<Job> job_;
  metrics::CleanerReading reading_;
  GroupKey key_;                   // opened by the first command
  std::uint64_t awaited_tag_ = 0;  // of the command that is under way; it rises after each
  std::uint32_t last_upload_ = 0;
  BootTime paced_until_{};
  BackupPause pause_{catalog::cleaner_pause_parameter};
  std::deque<std::function<void()>> waiting_turns_;
  bool has_lent_turn_ = false;
  std::atomic<bool> is_stopped_ = false;
  runtime::Timer job_timer_, expiry_timer_;
  std::unique_ptr<runtime::Scheduler> thread_;  // null without `CleanerConfig::has_thread`
};

}  // namespace warren::service
