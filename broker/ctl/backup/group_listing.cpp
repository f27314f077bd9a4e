#include "broker/ctl/backup/group_listing.h"

#include <algorithm>
#include <optional>

#include "broker/ctl/backup/group_reader.h"
#include "broker/ctl/backup/record_reader.h"

namespace warren::ctl::backup {

Checked<> GroupListing::add_use(const queue::BodyPart& content, QueueId queue) {
  return uses_.add(
      {content.at.entry.value, content.at.slot.value, content.size, queue.value, records_});
}

Checked<EntryIndex> GroupListing::add(std::string_view records) {
  if (records.empty()) return EntryIndex();
  if (!file_) {
    auto opened = File::open_scratch(directory_);
    if (!opened) return std::unexpected(opened.error());
    file_ = std::make_shared<const File>(*std::move(opened));
  }
  Checked<> done = file_->write(records);
  bytes_ += records.size();
  EntryIndex newest;
  for (ByteReader in(records); done && !in.at_end(); ++records_) {
    const auto record = queue::IndexRecord::decode(in);
    if (!record) return malformed_answer();
    if (record->is_message())
      done = add_use({record->id, static_cast<std::uint32_t>(record->size)}, record->queue);
    for (const queue::BodyPart& part : record->parts)
      if (done) done = add_use(part, QueueId());
    newest = std::max(newest, record->id.entry);
  }
  if (!done) return std::unexpected(done.error());
  return newest;
}

Checked<> GroupListing::for_each_content(
    const std::function<Checked<>(const queue::BodyPart&)>& visit) {
  std::optional<MessageId> previous;
  return uses_.for_each([&](const Use& use) {
    return std::exchange(previous, use.id()) == use.id() ? Checked<>()
                                                         : visit({use.id(), use.size});
  });
}

Checked<> GroupListing::for_each_record(
    const std::function<Checked<>(const queue::IndexRecord&)>& visit) {
  ExternalSort<std::uint64_t> superseded(directory_);
  Use previous;
  Checked<> done = uses_.for_each([&](const Use& use) {
    const Use earlier = std::exchange(previous, use);
    const bool is_repeated =
        use.queue != 0 && use.queue == earlier.queue && use.id() == earlier.id();
    return is_repeated ? superseded.add(earlier.position) : Checked<>();
  });
  RecordReader<queue::IndexRecord> reader(file_, bytes_);
  std::uint64_t position = 0;
  // Visits the records before that position, and skips the one there.
  const auto visit_until = [&](std::uint64_t skipped) -> Checked<> {
    while (const auto record = reader.next()) {
      if (position++ == skipped) break;
      if (auto visited = visit(*record); !visited) return visited;
    }
    return reader.status();
  };
  if (done) done = superseded.for_each(visit_until);
  return done ? visit_until(records_) : done;
}

}  // namespace warren::ctl::backup
