// PartitionReader: reads one partition's share of a Fetch, and turns its rows into whole record
// batches. A stored record batch keeps its bytes behind a new prefix, and other rows are converted.
// Destroying the reader cancels it. Lives on one reactor.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "broker/catalog/topics/leader_epochs.h"
#include "broker/protocols/kafka/codec/pieces.h"
#include "broker/service/callback_guard.h"
#include "broker/service/log/converter.h"
#include "broker/service/log/large_rows/body_piece.h"
#include "broker/service/log/large_rows/part_loader.h"
#include "broker/service/log/log.h"

namespace warren::kafka {

// A marker that only moves a consumer to `end`. REQUIRES: `end` is not 0.
std::string gap_batch(Ordinal end, const catalog::LeaderEpochs& epochs);

class PartitionReader {
 public:
  struct Ports {
    service::Log& log;
    service::Converter& converter;
    service::MemoryWaiters& memory_waiters;
    std::shared_ptr<service::MemoryBudget> memory;
    std::function<std::string(QueueId)> name_of;
    // Holds a large row for as long as the result exists.
    std::function<std::shared_ptr<const void>(GroupId, QueueId, MessageId)> hold;
    std::function<void()> on_done;  // must not destroy the reader
  };
  struct Task {
    QueueId stream;
    Ordinal from, end;
    std::size_t stored_bytes = 0;  // to read
    std::size_t max_bytes = 0;     // of the batches
    bool is_exact = false;         // `stored_bytes` ends with a row, so it may take several pages
    bool may_exceed = false;       // the first batch is kept even if it is too large
    bool is_compacted = false;     // as in LogExtent
    catalog::LeaderEpochs epochs{};
    service::Isolation isolation = service::Isolation::committed;
    bool awaits_own_replica = false;  // see LogRead::known_end
  };
  struct Outcome {
    Pieces batches;
    std::uint64_t records = 0;  // from `Task::from` on
    // The batches may have no record from `Task::from` on, and no row follows before `Task::end`.
    bool is_gap = false;
    // These two are set only if there are no batches.
    bool is_out_of_range = false;  // retention has just removed the offset
    std::optional<Error> error;
  };

  // `ports` must outlive the reader.
  PartitionReader(const Ports& ports, const Task& task);
  ~PartitionReader();
  PartitionReader(const PartitionReader&) = delete;
  PartitionReader& operator=(const PartitionReader&) = delete;

  // It is valid at any time, and grows until Ports::on_done is called.
  Outcome& outcome() { return outcome_; }

 private:
  void read();
  void on_page(Result<service::LogPage> page);
  void go_on();
  bool fits(std::size_t bytes) const;
  void add_stored(const service::LogItem& item, const std::vector<Bytes>& parts);
  void add_batch(Ordinal offset, Ordinal end, std::size_t bytes,
                 const std::vector<service::BodyPiece>& pieces);
  void load_parts();
  void on_parts(Result<service::PartLoader::Parts> parts);
  void convert(std::vector<service::StoredRow> rows);
  void on_converted(Result<std::vector<service::ConvertedBatch>> batches, std::size_t rows);
  void finish(std::optional<Error> error = std::nullopt);

  const Ports& ports_;
  const Task task_;
  Ordinal next_;
  std::size_t read_bytes_ = 0;
  bool has_record_ = false;  // a row that was read certainly has one from `Task::from` on
  service::LogReadId read_;
  service::LogPage page_;
  std::size_t taken_ = 0;  // of the page's items
  std::unique_ptr<service::PartLoader> loader_;
  std::vector<Bytes> parts_;  // of the next item, while it is converted
  Outcome outcome_;
  service::CallbackGuard guard_;
};

}  // namespace warren::kafka
