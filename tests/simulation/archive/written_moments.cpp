#include "tests/simulation/archive/written_moments.h"

#include <fmt/format.h>

#include <algorithm>
#include <iterator>
#include <memory>

#include "broker/archive/format/names.h"
#include "broker/archive/format/objects.h"

namespace warren::simulation {

namespace {

// A gap takes 5 s. A deposed leader may report an unchanged log for a while longer.
constexpr std::uint64_t longest_time_without_gap_ms = 5000 + 2000;

std::string timeline_of_object(const std::string& name) {
  return name.substr(0, name.find('/'));
}

}  // namespace

const WrittenMoment* WrittenMoments::on_created(const SimBucket::Sender& sender,
                                                const std::string& name) {
  const std::string timeline = timeline_of_object(name);
  const auto parsed = archive::RecordName::parse(timeline, name);
  if (!parsed) return nullptr;
  auto decoded = archive::decode_record(name, bucket_.objects().at(name));
  if (!decoded) world_.violation(decoded.error().text);
  if (!decoded || decoded->moments().empty()) return nullptr;
  const auto record = std::make_shared<const proto::ArchiveRecord>(*std::move(decoded));
  const bool is_late = all_.upper_bound({timeline, parsed->number, 0}) != all_.end();
  if (is_late) ++world_.tally["record arrives after a later one"];
  if (record->moments_size() > 2) ++world_.tally["moments written after a delay"];
  Moments::iterator at;
  for (int place = 0; place < record->moments_size() && !world_.failed(); ++place) {
    archive::Moment moment{
        .time_ms = record->moments(place).time(), .timeline = timeline, .record = record};
    for (const std::uint64_t position : record->moments(place).positions())
      moment.positions.emplace_back(position);
    at = all_.emplace(Place(timeline, parsed->number, place),
                      WrittenMoment{std::move(moment), name, sender.clock, is_late})
             .first;
    check_cut(at->second);
    if (is_late || at == all_.begin() || world_.failed()) continue;
    const auto& [earlier_timeline, earlier_number, earlier_place] = std::prev(at)->first;
    if (earlier_timeline == timeline &&
        earlier_number >> archive::counter_bits != parsed->number >> archive::counter_bits)
      ++world_.tally["archive continues with a new coordinator"];
    check_gap(std::prev(at)->second, at->second);
  }
  return !world_.failed() && is_kept(at) ? &at->second : nullptr;
}

// Returns the present if nothing has been committed since.
BootTime WrittenMoments::first_change_after(const archive::Moment& moment) const {
  BootTime first = world_.now();
  for (GroupId group(0); group.value < moment.positions.size(); ++group)
    if (const auto* next = logs_.find(group, moment.positions[group.value].next()))
      first = std::min(first, next->committed_at);
  return first;
}

// There must be an instant, not before the moment's time, at which every position was appended and
// nothing beyond any of them was committed. A power failure could then have left that state.
void WrittenMoments::check_cut(const WrittenMoment& written) {
  const archive::Moment& moment = written.moment;
  BootTime all_appended{}, next_appended = never;
  for (GroupId group(0); group.value < moment.positions.size(); ++group) {
    const raft::Index position = moment.positions[group.value];
    const auto* last = logs_.find(group, position);
    if (last == nullptr)
      return world_.violation(fmt::format("moment {} has the uncommitted entry {} of group {}",
                                          moment.time_ms, position.value, group));
    all_appended = std::max(all_appended, last->appended_at);
    if (const auto* next = logs_.find(group, position.next()))
      next_appended = std::min(next_appended, next->appended_at);
  }
  ++world_.tally["moment written"];
  if (world_.faulty) ++world_.tally["moment written under faults"];
  if (next_appended < all_appended) ++world_.tally["entry appended while a cut begins"];
  const BootTime changed = first_change_after(moment);
  if (changed < all_appended)
    world_.violation(fmt::format("moment {} is no cut: its positions never held at one instant",
                                 moment.time_ms));
  else if (written.clock.wall(changed).value < moment.time_ms)
    world_.violation(fmt::format("moment {} is no cut: it lacks what was committed before its time",
                                 moment.time_ms));
}

// Two coordinators' clocks differ, so the time must be long by both.
void WrittenMoments::check_gap(const WrittenMoment& before, const WrittenMoment& after) {
  const BootTime changed = first_change_after(before.moment);
  const std::uint64_t from_ms = before.moment.time_ms, to_ms = after.moment.time_ms;
  if (std::max(before.clock.wall(changed), after.clock.wall(changed)).value +
          longest_time_without_gap_ms >=
      to_ms)
    return;
  ++world_.tally["gap in the archive"];
  if (archive::find_moment(bucket_.reader(), to_ms - 1))
    world_.violation(fmt::format("the gap from {} to {} is not refused", from_ms, to_ms));
  // The list begins with the timeline's first record whose put was confirmed.
  if (after.moment.record->summary().oldest_time() == to_ms) return;
  const auto found = archive::find_moment(bucket_.reader(), to_ms);
  if (!found || std::ranges::count(found->gaps, to_ms, &archive::Gap::to_ms) == 0)
    world_.violation(fmt::format("the gap from {} to {} is not listed", from_ms, to_ms));
}

// The last moment before the retention is still needed, for the times that follow it.
bool WrittenMoments::is_expired(Moments::const_iterator at, std::uint64_t before_ms) const {
  return std::any_of(std::next(at), all_.end(),
                     [&](const auto& later) { return later.second.moment.time_ms <= before_ms; });
}

// Records are deleted before their objects, but pruning cannot know of one that is still to arrive.
bool WrittenMoments::is_kept(Moments::const_iterator at) const {
  return bucket_.objects().contains(at->second.record_name) &&
         !(at->second.is_late && is_expired(at, pruned_before_ms_));
}

void WrittenMoments::on_deleted(const SimBucket::Sender& sender,
                                const std::vector<std::string>& names) {
  const std::uint64_t before_ms =
      sender.clock.wall(world_.now()).value - static_cast<std::uint64_t>(keep_.count());
  pruned_before_ms_ = std::max(pruned_before_ms_, before_ms);
  for (const std::string& name : names) {
    const std::string timeline = timeline_of_object(name);
    const auto record = archive::RecordName::parse(timeline, name);
    if (!record) continue;
    if (newest() != nullptr && timeline < newest()->moment.timeline)
      ++world_.tally["older timeline pruned"];
    for (auto at = all_.lower_bound({timeline, record->number, 0});
         at != all_.end() && at->second.record_name == name; ++at)
      if (!is_expired(at, before_ms))
        return world_.violation(fmt::format("node {} prunes moment {} within the retention",
                                            sender.node, at->second.moment.time_ms));
  }
}

std::vector<const WrittenMoment*> WrittenMoments::kept() const {
  std::vector<const WrittenMoment*> found;
  for (auto at = all_.begin(); at != all_.end(); ++at)
    if (is_kept(at)) found.push_back(&at->second);
  return found;
}

// A coordinator whose clock is behind gives its moments the times of earlier ones.
void WrittenMoments::check_lookup(const WrittenMoment& written) {
  const archive::Moment& wanted = written.moment;
  const auto at =
      std::ranges::find_if(all_, [&](const auto& one) { return &one.second == &written; });
  if (is_expired(at, wanted.time_ms)) return;
  const auto found = archive::find_moment(bucket_.reader(), wanted.time_ms);
  if (!found || found->positions != wanted.positions || found->time_ms != wanted.time_ms)
    world_.violation(fmt::format("moment {} is not found: {}", wanted.time_ms,
                                 found ? "another one is" : found.error().text));
}

}  // namespace warren::simulation
