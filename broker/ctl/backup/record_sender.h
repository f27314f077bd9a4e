// RecordSender: sends the records of a backup to their queues, in order. It fills the next request
// while another thread waits for the answer to the previous one.
#pragma once

#include <cstdint>
#include <future>

#include "broker/ctl/backup/cluster_api.h"
#include "broker/ctl/backup/content_store.h"
#include "broker/ctl/backup/restore_plan.h"
#include "broker/queue/backup/backup_records.h"

namespace warren::ctl::backup {

class RecordSender {
 public:
  explicit RecordSender(const Options& options) : options_(options) {}

  Checked<> send(const Destination& to, queue::IndexRecord record, ContentStore& store);
  // Returns once everything is confirmed.
  Checked<> finish();

  std::uint64_t restored() const { return messages_ - skipped_; }
  std::uint64_t skipped() const { return skipped_; }  // messages whose queue no longer exists

 private:
  Checked<> add(queue::RestoreItem& item, ContentStore& store);
  // Waits for the request in flight, and starts the next one.
  Checked<> flush();

  const Options& options_;
  ByteWriter request_;
  std::size_t items_ = 0;
  std::future<Checked<Reply>> in_flight_;
  std::uint64_t messages_ = 0, skipped_ = 0, bytes_ = 0;
  Clock::time_point reported_ = Clock::now();
};

}  // namespace warren::ctl::backup
