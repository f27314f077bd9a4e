// BatchWriter: builds one record batch. Pure: any thread, one at a time.
#pragma once

#include <cstddef>
#include <cstdint>
#include <span>
#include <string>
#include <vector>

#include "broker/base/bytes.h"
#include "broker/records/kafka/batch_head.h"
#include "broker/records/kafka/record.h"

namespace warren::records::kafka {

// Appends to the encoding of Record::headers.
void append_header(std::string& headers, const Header& header);

class BatchWriter {
 public:
  // Takes the base offset, the leader epoch, the attributes with the compression, the producer and
  // the least last offset delta from `like`. It takes the timestamps too if they are append times.
  explicit BatchWriter(const BatchHead& like = {});

  // REQUIRES: offset deltas rise.
  void add(const Record& record);
  // The value is `value_parts` instead of `record.value`, and is shared and not copied.
  // REQUIRES: the batch is not compressed.
  void add(const Record& record, std::span<const Bytes> value_parts);

  std::uint32_t records() const { return static_cast<std::uint32_t>(head_.records); }
  // Of the records, before compression.
  std::size_t unpacked_bytes() const { return piece_bytes_ + out_.size() - head_bytes; }

  // Call one of these, once. A batch is not compressed if it has no records, or if they are beyond
  // max_unpacked_bytes. REQUIRES: no value is in parts.
  std::string finish();
  // The first piece has the whole head. REQUIRES: the batch is not compressed.
  std::vector<Bytes> finish_in_pieces();

 private:
  struct Cut {
    std::size_t at = 0;  // in `out_`
    Bytes part;
  };
  void begin_record(const Record& record, std::int64_t value_bytes);
  void end_record(const Record& record);

  BatchHead head_;
  std::string out_;
  std::vector<Cut> cuts_;
  std::size_t piece_bytes_ = 0;
};

}  // namespace warren::records::kafka
