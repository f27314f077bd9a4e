// MessageWriter: writes the records of a backup to their queues, for several groups at a time. It
// numbers the messages of each queue in an order that depends only on the backup, and skips those
// that the queue has from an earlier attempt. Blocking; one caller.
#pragma once

#include <atomic>
#include <cstdint>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "broker/ctl/backup/restore/record_sender.h"
#include "broker/ctl/backup/restore/saved_records.h"

namespace warren::ctl::backup {

class MessageWriter {
 public:
  // In the order in which they must be written. Streams are filled before they are bound, because a
  // new message would take one of their offsets. Histories are filled afterwards, because a new
  // binding would replay them. Delayed messages follow the ready ones, because some may be due.
  // Secondary destinations come last, and one group at a time.
  enum class Stage : std::uint8_t { streams, histories, queues, delayed, secondaries };

  // `restore_id` is as in RecordSender. Each attempt needs a new object.
  MessageWriter(const Options& options, const RestorePlan& plan, const SavedRecords& records,
                std::uint64_t restore_id, RestoreProgress& progress);

  // Asks the queues how many messages of this restore they have got. The consumer offsets that
  // they have are then kept too, because a consumer may have moved on since the earlier attempt.
  Checked<> find_positions();
  Checked<> write(Stage stage);
  // Fails with exit_unavailable if a queue lacks messages after the last stage. It may have been
  // purged, and a transient queue's messages are confirmed even while its node is unreachable.
  Checked<> check_positions();

 private:
  // Only the thread of one group uses it at a time.
  struct Target {
    std::uint64_t next = 0, arrived = 0;
    bool is_missing = false;
    bool has_had_qos_0 = false;
    std::optional<std::set<std::string>> consumers;  // that have an offset; read when first needed
  };

  Checked<> ask_positions(const std::vector<std::size_t>& targets);
  Checked<> write_index(const boost::json::value& index, Stage stage);
  Checked<bool> has_offset(const Destination& to, std::string_view consumer);
  Checked<> unflag_if_unsent(const Destination& to, queue::IndexRecord& record,
                             ContentStore& store);

  const Options& options_;
  const RestorePlan& plan_;
  const SavedRecords& records_;
  const std::uint64_t restore_id_;
  RestoreProgress& progress_;
  std::vector<Target> targets_;
  bool keeps_offsets_ = false;
  std::atomic<bool> has_failed_ = false;
  std::atomic<bool> has_delayed_ = false;  // an earlier stage has seen such a record
};

}  // namespace warren::ctl::backup
