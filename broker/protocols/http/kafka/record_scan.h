// RecordScan: one step of a search through a topic. It keeps the order of each partition, and
// merges the partitions by their records' timestamps. The caller reads the batches that it asks
// for. Pure: any thread, one at a time.
#pragma once

#include <cstddef>
#include <cstdint>
#include <list>
#include <optional>
#include <span>
#include <string>
#include <utility>
#include <vector>

#include "broker/base/bytes.h"
#include "broker/base/ids.h"
#include "broker/base/result.h"
#include "broker/records/kafka/record.h"

namespace warren::http {

// A record must meet all conditions that are set.
struct RecordFilter {
  std::optional<std::string> text;  // within the key, the value, or a header's value
  std::optional<std::string> key, header, header_value;  // whole

  bool empty() const { return !text && !key && !header; }
  bool matches(const records::kafka::Record& record) const;
};

struct FoundRecord {
  struct Field {
    std::string start;
    std::size_t bytes = 0;  // of the whole
  };

  std::int32_t partition = 0;
  std::int64_t offset = 0, timestamp_ms = -1;
  std::optional<Field> key, value;
  std::vector<std::pair<std::string, std::optional<Field>>> headers;  // the first ones
  std::uint32_t header_count = 0;
  std::size_t memory_bytes = 0;
};

struct OffsetRange {
  std::int64_t from = 0, to = 0;  // `to` is excluded

  std::int64_t size() const { return to > from ? to - from : 0; }
};

struct PartitionScan {
  std::int32_t partition = 0;
  OffsetRange unread;
  // Of a record at the position of the scan. With it, a later step need not read every partition.
  std::optional<std::int64_t> timestamp_ms;
  QueueId stream;
  std::int64_t window = 1;         // the offsets of the next read, if the newest come first
  std::list<FoundRecord> matches;  // that wait for their turn
  std::string error;               // if it cannot be read
};

class RecordScan {
 public:
  struct Options {
    RecordFilter filter;
    bool is_newest_first = true;
    std::size_t count = 50;
    std::size_t truncate = 50'000;  // bytes of a key, of a value, and of all headers
  };

  // `partitions` must outlive the scan.
  RecordScan(Options options, std::span<PartitionScan> partitions)
      : options_(std::move(options)), partitions_(partitions) {}

  // Returns the partition that must be read next, or null if the step is complete.
  PartitionScan* advance();
  // `batches` are all that have offsets in `range`, which is at the partition's position. Errors:
  // as for RecordReader.
  Result<void> add(PartitionScan& partition, std::vector<Bytes> batches, OffsetRange range);
  // Afterwards the partitions' unread ranges include every match that was not returned.
  std::vector<FoundRecord> finish();

 private:
  PartitionScan* first_in_order() const;
  void keep(PartitionScan& partition, const records::kafka::Record& record, std::int64_t offset);
  void pass(PartitionScan& partition, OffsetRange range) const;
  void drop_waiting_matches();

  const Options options_;
  const std::span<PartitionScan> partitions_;
  std::vector<FoundRecord> found_;
  std::size_t found_bytes_ = 0, waiting_bytes_ = 0;
};

}  // namespace warren::http
