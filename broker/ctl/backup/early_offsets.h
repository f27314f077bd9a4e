// EarlyOffsets: the offsets of one group's AMQP stream consumers at the start of a backup. A later
// offset could pass a message whose result the consumer has published too late to be saved. Pure.
#pragma once

#include <algorithm>
#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <utility>

#include "broker/base/ids.h"
#include "broker/queue/backup/backup_records.h"

namespace warren::ctl::backup {

class EarlyOffsets {
 public:
  // Call it for each record of the first listing.
  void add(const queue::IndexRecord& record) {
    if (record.kind == Kind::in_stream) streams_with_messages_.insert(record.queue);
    if (record.kind == Kind::consumer_offset)
      offsets_[{record.queue, std::string(record.text)}] = record.number;
  }

  // Lowers an offset of a later listing. Returns false if it must be left out: its consumer had
  // none, and it is not known at which of the stream's messages that consumer started.
  bool apply(queue::IndexRecord& record) const {
    if (record.kind != Kind::consumer_offset) return true;
    const auto known = offsets_.find({record.queue, std::string(record.text)});
    const bool is_known = known != offsets_.end();
    record.number = is_known ? std::min(record.number, known->second) : 0;
    return is_known || !streams_with_messages_.contains(record.queue);
  }

 private:
  using Kind = queue::IndexRecord::Kind;

  std::map<std::pair<QueueId, std::string>, std::uint64_t> offsets_;
  std::set<QueueId> streams_with_messages_;
};

}  // namespace warren::ctl::backup
