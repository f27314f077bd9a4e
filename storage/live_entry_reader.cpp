#include "storage/live_entry_reader.h"

#include <algorithm>
#include <span>
#include <utility>

#include "storage/disk/record_filter.h"
#include "storage/integrity/checked_scan.h"
#include "storage/integrity/damage_reports.h"
#include "storage/integrity/state_copy.h"
#include "storage/log_records.h"

namespace warren::storage {

namespace {
constexpr std::size_t live_read_ahead_bytes = 2u << 20, most_live_reads_at_once = 64;
constexpr std::size_t live_entry_cost = 16;
// After so many absent entries in a row, one seek is cheaper than looking for each.
constexpr std::uint64_t lookups_per_seek = 64;
constexpr int most_reports_at_once = 256;
}  // namespace

LiveEntryReader::LiveEntryReader(Database& database, ReadPool& pool, raft::GroupId group)
    : database_(database),
      pool_(pool),
      group_(group),
      filter_(RecordFilter::of(database)),
      member_(state(StateTag::member)),
      snapshot_(decode_snapshot(state(StateTag::snapshot))),
      installed_(
          decode_installed(state(StateTag::installed)).value_or(std::vector<InstalledRange>())) {
  if (filter_ != nullptr) filter_->begin_transfer();
}

LiveEntryReader::~LiveEntryReader() {
  if (filter_ != nullptr) filter_->end_transfer();
}

std::string LiveEntryReader::state(StateTag tag) const {
  return StateCopy::of(database_).get(state_key(tag, group_)).value_or("");
}

std::optional<raft::Index> LiveEntryReader::snapshot_index() const {
  const auto now = decode_snapshot(state(StateTag::snapshot));
  if (!snapshot_ || !now || now->generation != snapshot_->generation ||
      state(StateTag::member) != member_)
    return std::nullopt;
  return now->meta.index;
}

// Each entry is looked up, so damage cannot be skipped (checked_scan.h), and a repaired entry is
// readable although its damaged table remains.
void LiveEntryReader::read_ahead(const IndexRuns& wanted, raft::Index after) {
  std::vector<LogKey> keys;
  for (auto next = first_above(wanted, after); next && keys.size() < reads_at_once_;
       next = first_above(wanted, *next))
    keys.push_back({group_, *next, generation_of(installed_, *next)});
  ahead_.clear();
  std::size_t largest = 1;
  for (ReadEntry& read : pool_.read_in_background(keys)) {
    if (read.entry) largest = std::max(largest, read.entry->bytes().size());
    ahead_.push_back(std::move(read));
  }
  reads_at_once_ = std::clamp<std::size_t>(live_read_ahead_bytes / largest, 1,
                                           std::min(2 * reads_at_once_, most_live_reads_at_once));
}

// A damaged block or file hides many entries in a row, which can be repaired at the same time.
void LiveEntryReader::report_unreadable(const IndexRuns& wanted, ReadEntry unreadable) const {
  for (int count = 0; count < most_reports_at_once && !unreadable.error.empty(); ++count) {
    report_damage(database_, {group_, unreadable.index, unreadable.error});
    const auto next = first_above(wanted, unreadable.index);
    if (!next) return;
    unreadable = read_record(database_, {group_, *next, generation_of(installed_, *next)});
  }
}

// The highest index up to which the store certainly has no further entry.
raft::Index LiveEntryReader::end_of_gap(raft::Index absent, raft::Index limit) const {
  const RecordRange rest(database_, group_, absent.next(), limit.next(), with_deleted_ranges());
  if (rest.failed()) return absent;
  if (!rest.valid()) return limit;
  const auto key = parse_log_key(rest.key());
  return key ? key->index.previous() : absent;
}

LiveEntryReader::Batch LiveEntryReader::read(const IndexRuns& wanted, raft::Index after,
                                             std::size_t max_bytes) {
  Batch batch{{}, {}, after, {}};
  std::size_t bytes = 0;
  std::uint64_t misses = 0;
  for (auto next = first_above(wanted, after); next && bytes < max_bytes;
       next = first_above(wanted, batch.through)) {
    if (ahead_.empty() || ahead_.front().index != *next) read_ahead(wanted, batch.through);
    ReadEntry found = std::move(ahead_.front());
    ahead_.pop_front();
    if (!found.error.empty()) {
      batch.error = "entry " + std::to_string(next->value) + ": " + found.error;
      report_unreadable(wanted, std::move(found));
      break;
    }
    batch.through = *next;
    bytes += live_entry_cost;
    if (found.entry) {
      misses = 0;
      bytes += found.entry->bytes().size();
      batch.entries.push_back(*std::move(found.entry));
      continue;
    }
    if (++misses % lookups_per_seek == 0) batch.through = end_of_gap(*next, wanted.back().last);
    add_run(batch.absent, {*next, batch.through});
  }
  return batch;
}

std::uint64_t LiveEntryReader::retained_bytes() const {
  return filter_ != nullptr ? filter_->retained(std::span(&group_, 1)) : 0;
}

}  // namespace warren::storage
