// CopiedRows: reads the copied batches of a partition back from Warren. Calls block. The format is
// in http/backup/stream_rows.cpp.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "broker/base/codec.h"
#include "broker/migration/kafka/kafka_plan.h"
#include "broker/migration/kafka/topic_copy.h"

namespace warren::migration {

class CopiedRows {
 public:
  struct Row {
    std::uint64_t offset = 0;
    std::string_view batch;  // valid until the next call; may be empty
  };

  CopiedRows(const KafkaPlan& plan, const PartitionCopy& partition, std::uint64_t from)
      : plan_(plan), partition_(partition), next_(from) {}

  bool at_end() const { return next_ >= partition_.copied; }
  Outcome<Row> next();

 private:
  const KafkaPlan& plan_;
  const PartitionCopy& partition_;
  std::uint64_t next_;
  std::string page_;
  ByteReader rows_{std::string_view()};  // the rest of `page_`
};

}  // namespace warren::migration
