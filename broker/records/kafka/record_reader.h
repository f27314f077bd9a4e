// RecordReader: yields the records of a record batch, which may have been cleaned. It trusts
// nothing in the batch, but does not compare its CRC. Pure: any thread, one at a time.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "broker/base/result.h"
#include "broker/records/kafka/batch_head.h"
#include "broker/records/kafka/record.h"

namespace warren::records::kafka {

class RecordReader {
 public:
  enum class Fault : std::uint8_t { none, head, compression, too_large, record };

  // Unpacks a compressed batch. `batch` must outlive the reader.
  explicit RecordReader(std::string_view batch);
  RecordReader(const RecordReader&) = delete;
  RecordReader& operator=(const RecordReader&) = delete;

  const BatchHead& head() const { return head_; }
  std::size_t unpacked_bytes() const { return unpacked_bytes_; }

  // Returns false after the last record, or at a fault. Offset deltas rise, and are at most the
  // head's last one. The views live as long as the reader.
  bool next(Record& record);

  Fault fault() const { return fault_; }
  // Call it when next() has returned false. Errors: 311, the records unpack to more than
  // max_unpacked_bytes; 406, the batch is malformed.
  Result<void> result() const;

 private:
  BatchHead head_;
  std::string unpacked_;
  std::string_view rest_;
  std::size_t unpacked_bytes_ = 0;
  std::int32_t taken_ = 0;
  std::int64_t min_delta_ = 0;
  Fault fault_ = Fault::none;
};

// Removes the first header from Record::headers. Returns nothing at the end.
std::optional<Header> take_header(std::string_view& headers);

// The first record from that offset delta on whose time is at least `timestamp_ms`. Its key, value
// and headers are omitted. Errors: as for RecordReader::result().
Result<std::optional<Record>> find_time(std::string_view batch, std::uint32_t from_delta,
                                        std::int64_t timestamp_ms);

}  // namespace warren::records::kafka
