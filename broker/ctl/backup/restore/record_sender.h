// RecordSender: sends the records of a backup to their queues, in order. It fills the next request
// while another thread waits for the answer to the previous one.
#pragma once

#include <atomic>
#include <cstdint>
#include <future>

#include "broker/ctl/backup/cluster_api.h"
#include "broker/ctl/backup/content_store.h"
#include "broker/ctl/backup/restore/restore_plan.h"
#include "broker/queue/backup/backup_records.h"

namespace warren::ctl::backup {

// Shared by the senders of one restore.
struct RestoreProgress {
  std::atomic<std::uint64_t> messages = 0, bytes = 0;
  std::atomic<std::uint64_t> skipped = 0;  // messages whose queue no longer exists
  std::atomic<Clock::time_point> reported = Clock::now();
};

class RecordSender {
 public:
  RecordSender(const Options& options, RestoreProgress& progress)
      : options_(options), progress_(progress) {}

  Checked<> send(const Destination& to, queue::IndexRecord record, ContentStore& store);
  // Returns once everything is confirmed.
  Checked<> finish();

 private:
  Checked<> add(queue::RestoreItem& item, ContentStore& store);
  // Waits for the request in flight, and starts the next one.
  Checked<> flush();

  const Options& options_;
  RestoreProgress& progress_;
  ByteWriter request_;
  std::size_t items_ = 0;
  std::future<Checked<Reply>> in_flight_;
};

}  // namespace warren::ctl::backup
