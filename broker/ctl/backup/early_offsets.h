// EarlyOffsets: the offsets of one group's AMQP stream consumers at the start of a backup. A later
// offset could pass a message whose result the consumer has published too late to be saved. Pure.
#pragma once

#include <algorithm>
#include <cstdint>
#include <map>
#include <string>
#include <utility>

#include "broker/base/ids.h"
#include "broker/queue/backup/backup_records.h"

namespace warren::ctl::backup {

class EarlyOffsets {
 public:
  // Call it for each record of the first listing.
  void add(const queue::IndexRecord& record) {
    if (record.kind == Kind::in_stream) ends_[record.queue] = record.number + record.records;
    if (record.kind == Kind::consumer_offset)
      offsets_[{record.queue, std::string(record.text)}] = record.number;
  }

  // Lowers an offset of a later listing. A consumer that had none goes back to where its stream
  // ended, because it may not have asked for earlier messages.
  void apply(queue::IndexRecord& record) const {
    if (record.kind != Kind::consumer_offset) return;
    std::uint64_t early = 0;
    if (const auto end = ends_.find(record.queue); end != ends_.end()) early = end->second;
    const auto known = offsets_.find({record.queue, std::string(record.text)});
    record.number = std::min(record.number, known != offsets_.end() ? known->second : early);
  }

 private:
  using Kind = queue::IndexRecord::Kind;

  std::map<std::pair<QueueId, std::string>, std::uint64_t> offsets_;
  std::map<QueueId, std::uint64_t> ends_;
};

}  // namespace warren::ctl::backup
