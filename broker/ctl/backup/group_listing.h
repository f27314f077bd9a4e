// GroupListing: the records of one listing of a queue group. They are kept in scratch files,
// because they may not fit in memory. One thread.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <string_view>
#include <tuple>

#include "broker/ctl/backup/external_sort.h"
#include "broker/queue/backup/backup_records.h"

namespace warren::ctl::backup {

class GroupListing {
 public:
  explicit GroupListing(const Path& directory) : directory_(directory), uses_(directory) {}

  // Appends encoded IndexRecords, and returns the newest entry that they name.
  Checked<EntryIndex> add(std::string_view records);

  // --- These stop at the first failure. No records can be added afterwards.

  // Visits each content that the records need once, in the order of the log.
  Checked<> for_each_content(const std::function<Checked<>(const queue::BodyPart&)>& visit);
  // Visits the records in the order of the listing. A message that was listed again, because it was
  // committed, fell due or died meanwhile, is visited only in its last state.
  Checked<> for_each_record(const std::function<Checked<>(const queue::IndexRecord&)>& visit);

 private:
  // A record's use of a content.
  struct Use {
    std::uint64_t entry = 0;
    std::uint32_t slot = 0, size = 0;
    std::uint64_t queue = 0;     // 0 for a part of a large body
    std::uint64_t position = 0;  // of the record
    MessageId id() const { return {EntryIndex(entry), Slot(slot)}; }
    bool operator<(const Use& other) const {
      return std::tie(entry, slot, queue, position) <
             std::tie(other.entry, other.slot, other.queue, other.position);
    }
  };

  Checked<> add_use(const queue::BodyPart& content, QueueId queue);

  const Path directory_;
  std::shared_ptr<const File> file_;  // null while there are no records
  std::uint64_t bytes_ = 0, records_ = 0;
  ExternalSort<Use> uses_;
};

}  // namespace warren::ctl::backup
