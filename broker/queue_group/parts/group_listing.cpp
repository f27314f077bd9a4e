// A cursor within the parts has `part_cursor_prefix`, the part's id (u8), and the part's own
// cursor.
#include "broker/queue_group/parts/group_listing.h"

#include <string>
#include <string_view>
#include <utility>

#include "broker/base/check.h"

namespace warren::queue_group {

namespace {

// In a cursor of list_index(), this would be queue 0 and a section that does not exist.
constexpr std::string_view part_cursor_prefix("\0\xff", 2);

// Appends one page of the part, and returns the group's next cursor if the part has more.
std::string list_part(const PartSet::Member& member, std::string_view cursor, ByteWriter& out) {
  const PartBackupPage page = member.part->back_up(cursor);
  const std::uint8_t id = std::to_underlying(member.type.id);
  for (const PartBackupPage::Item& item : page.items)
    queue::IndexRecord{.kind = queue::IndexRecord::Kind::part_state,
                       .queue = item.queue,
                       .number = id,
                       .text = item.bytes}
        .encode(out);
  if (page.cursor.empty()) return "";
  CHECK(page.cursor.size() <= PartBackupPage::max_cursor_bytes,
        "replicated part {}: its backup cursor has {} bytes", id, page.cursor.size());
  return std::string(part_cursor_prefix) + static_cast<char>(id) + page.cursor;
}

}  // namespace

// Parts begin on the last page of the queues, so a group without their state lists what older
// versions do. They belong to the pass for queues, because their state can change in any way.
queue::IndexPage list_group(const QueueState& state, const queue::BackupRead& read,
                            std::int64_t wall_ahead_ms, std::size_t limit) {
  queue::IndexPage page;
  ByteReader position("");
  if (read.cursor.starts_with(part_cursor_prefix))
    position = ByteReader(std::string_view(read.cursor).substr(part_cursor_prefix.size()));
  else
    page = queue::list_index(state.machine(), read, wall_ahead_ms, limit);
  if (!page.cursor.empty() || read.what == queue::BackupRead::What::streams) return page;
  const queue::PartId first{position.u8()};
  ByteWriter out(std::move(page.records));
  for (const PartSet::Member& member : state.replicated_parts().members())
    if (member.type.id >= first && page.cursor.empty())
      page.cursor = list_part(member, member.type.id == first ? position.rest() : "", out);
  page.records = out.take();
  return page;
}

}  // namespace warren::queue_group
