// How a GroupLog finds its groups again: records first, then the whole contiguous log.
#include <rocksdb/db.h>
#include <rocksdb/write_batch.h>

#include <algorithm>
#include <utility>

#include "storage/check.h"
#include "storage/entry_stager.h"
#include "storage/group_log.h"
#include "storage/group_state.h"
#include "storage/integrity/checked_scan.h"
#include "storage/integrity/state_copy.h"
#include "storage/log_records.h"

namespace warren::storage {

namespace {

// A start drops the log below the snapshot if it is longer than this, instead of reading it all.
constexpr std::uint64_t most_covered_log_bytes = 128u << 20;

std::string name_of(raft::GroupId group) {
  return "group " + std::to_string(group.value);
}

std::unexpected<OpenError> damaged(const Database& database, raft::GroupId group,
                                   const std::string& what) {
  return std::unexpected(damage(database.directory(), name_of(group) + ": " + what));
}

// Reads and decodes one record of the state family, if it is there.
template <typename T, typename Decode>
std::expected<void, OpenError> read_state(const Database& database, StateTag tag,
                                          raft::GroupId group, Decode decode, T& out) {
  std::string value;
  const auto status =
      database.db().Get(rocksdb::ReadOptions(), database.state(), state_key(tag, group), &value);
  if (status.IsNotFound()) return {};
  if (!status.ok()) return damaged(database, group, status.ToString());
  auto decoded = decode(value);
  if (!decoded)
    return damaged(database, group,
                   std::string("record '") + static_cast<char>(tag) + "' is malformed");
  out = *std::move(decoded);
  return {};
}

}  // namespace

std::expected<std::vector<raft::GroupId>, OpenError> GroupLog::stored_groups(Database& database) {
  std::vector<raft::GroupId> groups;
  const std::string from(1, static_cast<char>(StateTag::member));
  for (const auto& [key, member] : StateCopy::of(database).with_prefix(from))
    groups.emplace_back(Decoder(key).u32());
  return groups;
}

std::expected<void, OpenError> GroupLog::read_records(Database& database, Group& group) {
  const raft::GroupId id = group.id;
  std::optional<raft::MemberId> member;
  LogStart start{raft::Index(1), raft::Term()};
  std::optional<std::string> abstain;
  auto plain = [](std::string_view octets) { return std::optional(std::string(octets)); };
  std::expected<void, OpenError> done =
      read_state(database, StateTag::member, id, decode_member, member);
  if (done)
    done = read_state(database, StateTag::hard_state, id, decode_hard_state, group.hard_state);
  if (done) done = read_state(database, StateTag::log_start, id, decode_log_start, start);
  if (done) done = read_state(database, StateTag::snapshot, id, decode_snapshot, group.snapshot);
  if (done) done = read_state(database, StateTag::installed, id, decode_installed, group.installed);
  if (done) done = read_state(database, StateTag::staged, id, decode_staged, group.staged);
  if (done) done = read_state(database, StateTag::clock, id, decode_clock, group.clock);
  if (done) done = read_state(database, StateTag::abstain, id, plain, abstain);
  if (!done) return done;
  if (!member) return damaged(database, id, "its member record is missing");
  group.self = *member;
  group.stored = true;
  group.first = start.first;
  group.previous = start.previous;
  group.last = start.first.previous();
  group.abstain = abstain.has_value();
  return {};
}

// What a snapshot or an install that never finished has left behind.
void GroupLog::drop_abandoned(Database& database, Group& group, rocksdb::WriteBatch& batch) {
  const raft::GroupId id = group.id;
  const std::uint64_t number = group.snapshot ? group.snapshot->number : 0;
  const Generation generation = group.snapshot ? group.snapshot->generation : 0;
  batch.DeleteRange(database.state(), part_data_key(id, number + 1, ""),
                    state_key(StateTag::data, id.next()));
  batch.DeleteRange(database.state(), part_index_key(id, generation + 1, ""),
                    state_key(StateTag::part_index, id.next()));
  // A store that has lost writes may have the record without the entries.
  if (!group.staged || (group.staged->cluster_id && !group.abstain)) return;
  delete_staged(database, id, *group.staged, group.last, batch);
  group.staged.reset();
}

// Each entry is looked up: a scan that skips damage would end the log early (checked_scan.h).
std::expected<void, OpenError> GroupLog::scan_log(Group& group) {
  const raft::Index covered = group.snapshot ? group.snapshot->meta.index : raft::Index();
  const auto read_next = [&] { return read_record(database_, {group.id, group.last.next(), 0}); };
  std::uint64_t bytes = 0;
  const auto is_too_long = [&] { return group.last < covered && bytes > most_covered_log_bytes; };
  ReadEntry read = read_next();
  for (; read.entry && !is_too_long(); read = read_next()) {
    bytes += read.entry->bytes().size();
    remember(group, *read.entry, 0);
    evict();
  }
  if (!read.error.empty() || is_too_long()) {
    if (group.last >= covered) return damaged(database_, group.id, read.error);
    // That part is not replayed: it is log only for followers, which can have the snapshot.
    forget_recent(group, raft::Index());
    group.terms.clear();
    group.growth = {};
    group.first = covered.next();
    group.last = covered;
    group.previous = group.snapshot->meta.term;
    return scan_log(group);
  }
  // Staged entries follow the log, and may be too many to read.
  const bool is_staging = group.staged && group.staged->cluster_id;
  if (is_staging && !group.abstain && group.last < group.staged->log_last)
    return damaged(database_, group.id,
                   "entries are missing after " + std::to_string(group.last.value));
  const raft::Index checked = is_staging ? std::max(group.last, group.staged->through) : group.last;
  for (RecordRange rest(database_, group.id, checked.next(), RecordRange::no_end); rest.valid();
       rest.next()) {
    const auto key = parse_log_key(rest.key());
    if (!key) return damaged(database_, group.id, "a key of the log is malformed");
    if (key->generation == 0)
      return damaged(database_, group.id,
                     "entries are missing before " + std::to_string(key->index.value));
  }
  if (group.first > covered.next())
    return damaged(database_, group.id, "log entries are missing between the snapshot and the log");
  return {};
}

std::expected<raft::StoredGroup, OpenError> GroupLog::load(raft::GroupId id) {
  STORAGE_CHECK(!groups_.contains(id), name_of(id) + " is loaded");
  auto group = std::make_unique<Group>();
  group->id = id;
  if (auto done = read_records(database_, *group); !done)
    return std::unexpected(std::move(done.error()));
  const raft::Index stored_first = group->first;
  if (auto done = scan_log(*group); !done) {
    forget_recent(*group, raft::Index());
    return std::unexpected(std::move(done.error()));
  }
  // Only now: a store that is refused stays as it was found.
  rocksdb::WriteBatch abandoned;
  drop_abandoned(database_, *group, abandoned);
  if (group->first != stored_first)
    abandoned.Put(database_.state(), state_key(StateTag::log_start, id),
                  encode(LogStart{group->first, group->previous}));
  rocksdb::WriteOptions synced;
  synced.sync = true;
  if (auto status = database_.db().Write(synced, &abandoned); !status.ok()) {
    forget_recent(*group, raft::Index());
    return std::unexpected(OpenError{OpenErrorKind::io, database_.directory(), status.ToString()});
  }

  raft::StoredGroup stored;
  stored.group = id;
  stored.self = group->self;
  stored.hard_state = group->hard_state;
  if (group->snapshot) stored.snapshot = group->snapshot->meta;
  stored.first = group->first;
  stored.last = group->last;
  stored.abstain = group->abstain;
  groups_.emplace(id, std::move(group));
  return stored;
}

}  // namespace warren::storage
