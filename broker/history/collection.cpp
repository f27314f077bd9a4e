#include "broker/history/collection.h"

#include <algorithm>
#include <limits>
#include <utility>

namespace warren::history {

namespace {

constexpr PerTrack<std::size_t> sixths_of_budget{1, 1, 4};
constexpr std::size_t max_deleted = 64;
constexpr Period never_wanted(std::numeric_limits<std::uint32_t>::max());

bool has_expired(const Archive& archive, TrackKind kind, Period now) {
  return now > archive.last && now.value - archive.last.value > retention_of(kind);
}

}  // namespace

const Archive* Collection::find(const RunId& run) const {
  const auto found = archives_.find(run);
  return found == archives_.end() ? nullptr : &found->second;
}

std::size_t Collection::memory_bytes() const {
  std::size_t bytes = 0;
  for (const auto& [run, archive] : archives_)
    bytes += archive.memory_bytes();
  return bytes;
}

std::size_t Collection::memory_bytes(TrackKind kind) const {
  std::size_t bytes = 0;
  for (const auto& [run, archive] : archives_)
    bytes += archive.track(kind).memory_bytes();
  return bytes;
}

bool Collection::is_deleted(const RunId& run) const {
  for (auto later = archives_.upper_bound(run);
       later != archives_.end() && later->first.node == run.node; ++later)
    if (later->second.follows_reset) return true;
  return std::ranges::count(deleted_, run) != 0;
}

void Collection::remove(Archives::iterator archive) {
  if (deleted_.size() == max_deleted) deleted_.pop_front();
  deleted_.push_back(archive->first);
  archives_.erase(archive);
}

void Collection::add(Record record) {
  const RunId run = record.part.run;
  const auto found = archives_.find(run);
  const Period last = found == archives_.end() ? Period() : found->second.last;
  if (record.part.last <= last || is_deleted(run)) return;
  if (record.after) {
    if (record.after == last) std::move(record).append_to(found->second);
    return;
  }
  while (record.part.follows_reset) {
    const auto oldest = archives_.lower_bound({run.node});
    if (oldest == archives_.end() || oldest->first >= run) break;
    remove(oldest);
  }
  archives_.insert_or_assign(run, std::move(record.part));
}

// A node that restarts again and again must not displace the long runs of the others.
void Collection::trim(Period now, const KeyFilter& keeps) {
  for (auto next = archives_.begin(); next != archives_.end();)
    if (const auto one = next++; has_expired(one->second, TrackKind::cluster, now)) remove(one);
  const auto value_of = [this](const Archives::value_type& one) {
    const auto next = archives_.upper_bound(one.first);
    const bool may_grow = next == archives_.end() || next->first.node != one.first.node;
    return std::pair(may_grow, one.second.last.value - one.first.first.value);
  };
  while (archives_.size() > max_archives)
    remove(std::ranges::min_element(archives_, {}, value_of));
  for (const TrackKind kind : {TrackKind::cluster, TrackKind::vhosts, TrackKind::queues})
    fit(kind, now, keeps);
}

void Collection::fit(TrackKind kind, Period now, const KeyFilter& keeps) {
  const std::size_t index = std::to_underlying(kind);
  const std::size_t budget = budget_bytes_ / 6 * sixths_of_budget[index];
  for (auto& [run, archive] : archives_)
    if (has_expired(archive, kind, now)) archive.tracks[index].drop();
  for (const Resolution resolution :
       {Resolution::full, Resolution::reduced, Resolution::low, Resolution::lowest}) {
    for (auto& [run, archive] : archives_)
      archive.tracks[index].thin(
          {std::max(now, archive.last), retention_of(kind), resolution, keeps});
    if (memory_bytes(kind) <= budget) return;
  }
  const auto age_order = [kind](const Archives::value_type& one) {
    return std::pair(one.second.track(kind).is_dropped(), one.second.last);
  };
  while (memory_bytes(kind) > budget)
    std::ranges::min_element(archives_, {}, age_order)->second.tracks[index].drop();
}

std::string Collection::summary() const {
  ByteWriter out;
  for (const auto& [run, archive] : archives_) {
    put_run(out, run);
    out.varint(archive.last.value);
  }
  for (const RunId& run : deleted_) {
    put_run(out, run);
    out.varint(never_wanted.value);
  }
  return out.take();
}

std::vector<std::string> Collection::missing(std::string_view summary,
                                             std::size_t enough_bytes) const {
  std::map<RunId, Period> held;
  for (ByteReader in(summary); !in.at_end();) {
    const RunId run = get_run(in);
    held[run] = Period(static_cast<std::uint32_t>(in.varint()));
  }
  std::vector<std::string> records;
  std::size_t bytes = 0;
  for (const auto& [run, archive] : archives_) {
    const Period last = held[run];
    if (archive.last <= last) continue;
    records.push_back(archive.record(archive.can_continue(last) ? last : Period()));
    bytes += records.back().size();
    if (bytes >= enough_bytes) break;
  }
  return records;
}

}  // namespace warren::history
