// A cursor within the parts has the part's id (u8), and the part's own cursor.
#include "broker/queue_group/parts/group_listing.h"

#include <algorithm>
#include <string>
#include <string_view>
#include <utility>

#include "broker/base/check.h"
#include "broker/queue/backup/saved_state.h"

namespace warren::queue_group {

namespace {

// Appends one page of the part, and returns the group's next cursor if the part has more.
std::string list_part(const PartSet::Member& member, std::string_view cursor,
                      std::int64_t wall_ahead_ms, ByteWriter& out) {
  const PartBackupPage page = member.part->back_up(cursor);
  const std::uint8_t id = std::to_underlying(member.type.id);
  for (const PartBackupPage::Item& item : page.items)
    queue::SavedState{member.type.id, item.queue, item.vhost, "", wall_ahead_ms, item.bytes}.encode(
        out);
  if (page.cursor.empty()) return "";
  CHECK(page.cursor.size() <= PartBackupPage::max_cursor_bytes,
        "replicated part {}: its backup cursor has {} bytes", id, page.cursor.size());
  return static_cast<char>(id) + page.cursor;
}

queue::IndexPage last_cleaning_of(const queue::Machine& machine) {
  EntryIndex last = machine.queues().backlog_regrouped_at();
  machine.for_each_queue([&last](const queue::QueueRecord& record) {
    last = std::max({last, record.cleaning->changed_at, record.cleaning->regrouped_at});
  });
  ByteWriter out;
  out.varint(last.value);
  return {out.take(), ""};
}

// One page is enough, because a group has a limited number of producers.
queue::IndexPage open_transactions_page(const queue::Machine& machine) {
  ByteWriter out;
  machine.for_each_queue([&out](const queue::QueueRecord& record) {
    const auto add = [&](std::uint64_t transaction) {
      out.varint(record.id.value);
      out.varint(transaction);
    };
    for (const auto& [producer, open] : record.transactions->by_producer())
      if (const auto [first, end] = open.offsets; first < end) add(first.next().value);
    for (const auto& [transaction, offsets] : record.transactions->aborts())
      add(transaction);
  });
  return {out.take(), ""};
}

queue::IndexPage streams_awaiting_commits(const queue::Machine& machine) {
  ByteWriter out;
  machine.for_each_queue([&](const queue::QueueRecord& record) {
    if (record.stream && machine.transactions().reserved(record.id).messages > 0)
      out.varint(record.id.value);
  });
  return {out.take(), ""};
}

}  // namespace

queue::IndexPage list_group(const QueueState& state, const queue::BackupRead& read,
                            std::int64_t wall_ahead_ms, std::size_t limit,
                            const Standstills& standstills) {
  if (read.what == queue::BackupRead::What::last_cleaning) return last_cleaning_of(state.machine());
  if (read.what == queue::BackupRead::What::open_transactions)
    return open_transactions_page(state.machine());
  if (read.what == queue::BackupRead::What::awaiting_commits)
    return streams_awaiting_commits(state.machine());
  if (read.what != queue::BackupRead::What::state)
    return queue::list_index(state.machine(), read, wall_ahead_ms, limit, standstills);
  // The times of the parts decide when something expires, so they keep their distance from now.
  wall_ahead_ms += static_cast<std::int64_t>(standstills.total_ms());
  ByteReader position(read.cursor);
  const queue::PartId first{position.u8()};
  ByteWriter out;
  std::string cursor;
  for (const PartSet::Member& member : state.replicated_parts().members())
    if (member.type.id >= first && cursor.empty())
      cursor =
          list_part(member, member.type.id == first ? position.rest() : "", wall_ahead_ms, out);
  return {out.take(), std::move(cursor)};
}

}  // namespace warren::queue_group
