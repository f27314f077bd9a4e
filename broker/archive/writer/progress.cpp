#include "broker/archive/writer/progress.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

namespace warren::archive {

namespace {

constexpr std::size_t most_waiting_cuts = 256, most_recent_jobs = 256;
constexpr int most_gaps = 32;
// States take at most this share of what a group uploads.
constexpr std::uint64_t log_per_state_byte = 8;

// The log has runs that lack entries which this state names, or a later reset.
bool needs_state(const proto::ArchivedGroup& group) {
  return group.state().index() < group.exact_from();
}

// A restore to this position would apply the entry that has failed, although the group works again.
bool replays_failure(const proto::ArchivedGroup& group, std::uint64_t position) {
  return !group.is_failed() && group.state().index() < group.repaired_at() &&
         group.repaired_at() <= position;
}

bool is_copied(const proto::ArchivedBase& base) {
  return base.copied() == base.through();
}

proto::UploadRequest upload_job(proto::UploadRequest::Kind kind, std::uint32_t group,
                                std::uint64_t after, std::uint64_t through) {
  proto::UploadRequest job;
  job.set_kind(kind);
  proto::UploadTask& task = *job.add_tasks();
  task.set_group(group);
  task.set_after(after);
  task.set_through(through);
  return job;
}

void add_gap(proto::ArchiveSummary& summary, std::uint64_t from_ms, std::uint64_t to_ms) {
  if (summary.gaps_size() >= most_gaps) summary.mutable_gaps()->DeleteSubrange(0, 1);
  proto::ArchiveGap& gap = *summary.add_gaps();
  gap.set_from_time(from_ms);
  gap.set_to_time(to_ms);
}

}  // namespace

Progress::Progress(const Config& config, proto::ArchiveRecord record)
    : config_(config), record_(std::move(record)) {
  record_.clear_moments();
  note_recorded(record_);
}

const proto::ArchivedGroup& Progress::head(std::size_t group) const {
  return record_.groups(static_cast<int>(group));
}

proto::ArchivedGroup& Progress::head(std::size_t group) {
  return *record_.mutable_groups(static_cast<int>(group));
}

void Progress::add_cut(const Cut& cut) {
  newest_ = cut;
  while (std::cmp_less(record_.groups_size(), cut.positions.size()))
    record_.add_groups()->mutable_base()->set_stamp(cut.stamp);
  for (std::size_t group = 0; group < cut.positions.size(); ++group) {
    if (head(group).is_failed() && !cut.failed[group])
      head(group).set_repaired_at(cut.positions[group]);
    head(group).set_is_failed(cut.failed[group]);
  }
  if (waiting_.size() >= most_waiting_cuts)
    std::erase_if(waiting_, [odd = true](const WaitingCut&) mutable { return odd = !odd; });
  waiting_.push_back({++last_serial_, cut.time_ms, cut.stamp, cut.stamp, cut.positions});
  promote();
}

void Progress::on_unchanged(std::uint64_t stamp) {
  if (!waiting_.empty() && waiting_.back().serial == last_serial_)
    waiting_.back().unchanged_until = stamp;
  else if (summary().newest_time() == newest_.time_ms)
    record_.mutable_summary()->set_unchanged_until(stamp);
}

std::optional<proto::UploadTask> Progress::log_task(std::uint32_t group) const {
  const std::uint64_t archived = head(group).archived(), wanted = newest_.positions[group];
  if (archived >= wanted) return std::nullopt;
  return upload_job(proto::UploadRequest::LOG, group, archived, wanted).tasks(0);
}

// While live entries are still being copied, each of them could outdate a new state.
std::optional<proto::UploadRequest> Progress::state_job(std::uint32_t id) const {
  const proto::ArchivedGroup& group = head(id);
  if (group.has_next_state() || group.archived() < group.exact_from()) return std::nullopt;
  std::uint64_t least = group.exact_from();
  if (!group.is_failed()) {
    least = std::max(least, group.repaired_at());
    if (is_copied(group.next_base())) least = std::max(least, group.next_base().exact_from());
    if (group.log_bytes() - group.state_log_bytes() >
        std::max(config_.state_after_bytes, log_per_state_byte * group.state().bytes()))
      least = std::max(least, std::min(group.state().index() + 1, group.archived()));
  }
  if (least <= group.state().index()) return std::nullopt;
  return upload_job(proto::UploadRequest::STATE, id, 0, least);
}

// Garbage is what a restore would read in vain. A stream that only grows has none.
bool Progress::is_base_due(const proto::ArchivedGroup& group, Milliseconds keep) const {
  const proto::ArchivedBase& base = group.base();
  if (needs_state(group) || base.log_from() == 0) return false;
  const std::uint64_t read = base.live_bytes() + (group.log_bytes() - base.log_bytes()) +
                             (group.shared_bytes() - base.shared_bytes());
  const std::uint64_t garbage = read - std::min(read, group.live_bytes());
  return garbage > std::max({config_.base_after_bytes, group.live_bytes(), base.bytes() / 2}) ||
         newest_.stamp > base.stamp() + static_cast<std::uint64_t>(keep.count());
}

std::optional<proto::UploadRequest> Progress::base_job(std::uint32_t id, Number number,
                                                       Milliseconds keep) {
  proto::ArchivedGroup& group = head(id);
  if (group.is_failed()) return std::nullopt;
  if (!group.has_next_base() && is_base_due(group, keep)) {
    proto::ArchivedBase& base = *group.mutable_next_base();
    base.set_number(number);
    base.set_through(group.archived());
    base.set_stamp(newest_.stamp);
    base.set_live_bytes(group.live_bytes());
    base.set_log_bytes(group.log_bytes());
  }
  const proto::ArchivedBase& base = group.next_base();
  if (is_copied(base)) return std::nullopt;
  auto job = upload_job(proto::UploadRequest::BASE, id, base.copied(), base.through());
  job.set_base(base.number());
  return job;
}

void Progress::add_log(Number number, const proto::UploadedEntries& entries) {
  proto::ArchivedGroup& group = head(entries.group());
  const auto add_to = [&](proto::ArchivedBase& base) {
    base.set_log_objects(base.log_objects() + entries.own_objects());
    if (base.log_from() != 0) return;
    base.set_log_from(number);
    base.set_shared_bytes(record_.shared_bytes());
    // Later jobs of other nodes may have ended first.
    for (auto job = recent_shared_.upper_bound(number); job != recent_shared_.end(); ++job)
      base.set_shared_objects(base.shared_objects() + job->second);
  };
  add_to(*group.mutable_base());
  if (group.has_next_base()) add_to(*group.mutable_next_base());
  group.set_log_to(number);
  group.set_shared_bytes(record_.shared_bytes());
  group.set_archived(entries.through());
  group.set_archived_term(entries.term());
  group.set_exact_from(std::max(group.exact_from(), entries.exact_from()));
  group.set_log_bytes(group.log_bytes() + entries.bytes() +
                      entries.own_objects() * config_.request_bytes);
  group.set_live_bytes(entries.live_bytes());
  if (entries.lacks_space()) lacks_space_ = entries.group();
}

void Progress::count_shared(Number number, std::uint64_t objects) {
  recent_shared_[number] = objects;
  if (recent_shared_.size() > most_recent_jobs) recent_shared_.erase(recent_shared_.begin());
  const auto add_to = [&](proto::ArchivedBase& base) {
    if (base.log_from() != 0 && base.log_from() <= number)
      base.set_shared_objects(base.shared_objects() + objects);
  };
  for (proto::ArchivedGroup& group : *record_.mutable_groups()) {
    add_to(*group.mutable_base());
    if (group.has_next_base()) add_to(*group.mutable_next_base());
  }
}

void Progress::on_uploaded(const proto::UploadRequest& job, const proto::UploadReply& reply) {
  has_news_ |= reply.objects() > 0;
  proto::ArchiveSummary& sums = *record_.mutable_summary();
  sums.set_bytes(sums.bytes() + reply.bytes());
  sums.set_objects(sums.objects() + reply.objects());
  record_.set_shared_bytes(record_.shared_bytes() + reply.shared_bytes());
  std::uint64_t own_objects = 0;
  for (const proto::UploadedEntries& entries : reply.entries()) {
    own_objects += entries.own_objects();
    if (job.kind() == proto::UploadRequest::LOG) {
      add_log(job.number(), entries);
      continue;
    }
    proto::ArchivedBase& base = *head(entries.group()).mutable_next_base();
    base.set_copied(entries.through());
    base.set_exact_from(std::max(base.exact_from(), entries.exact_from()));
    base.set_bytes(base.bytes() + entries.bytes());
    base.set_objects(base.objects() + entries.own_objects());
  }
  if (job.kind() == proto::UploadRequest::LOG && reply.objects() > own_objects)
    count_shared(job.number(), reply.objects() - own_objects);
  if (reply.has_state()) {
    proto::ArchivedGroup& group = head(job.tasks(0).group());
    *group.mutable_next_state() = reply.state();
    group.set_state_log_bytes(group.log_bytes());
  }
  promote();
}

// A state serves only the cuts from its index on, so it waits until the earlier ones are recorded.
void Progress::promote() {
  for (std::size_t id = 0; std::cmp_less(id, record_.groups_size()); ++id) {
    proto::ArchivedGroup& group = head(id);
    const bool is_early = !waiting_.empty() && id < waiting_.front().positions.size() &&
                          waiting_.front().positions[id] < group.next_state().index() &&
                          !replays_failure(group, waiting_.front().positions[id]);
    if (group.has_next_state() && (needs_state(group) || !is_early)) {
      *group.mutable_state() = group.next_state();
      group.clear_next_state();
      has_news_ = true;
    }
    if (group.has_next_base() && is_copied(group.next_base()) &&
        group.state().index() >= group.next_base().exact_from()) {
      *group.mutable_base() = group.next_base();
      group.clear_next_base();
      has_news_ = true;
    }
  }
  std::erase_if(waiting_, [this](const WaitingCut& cut) { return is_lost(cut); });
}

bool Progress::is_lost(const WaitingCut& cut) const {
  for (std::size_t id = 0; id < cut.positions.size(); ++id)
    if (cut.positions[id] < std::max(head(id).state().index(), head(id).exact_from())) return true;
  return false;
}

bool Progress::is_complete(const WaitingCut& cut) const {
  for (std::size_t id = 0; id < cut.positions.size(); ++id) {
    if (head(id).archived() < cut.positions[id] || needs_state(head(id))) return false;
    if (replays_failure(head(id), cut.positions[id])) return false;
  }
  return true;
}

proto::ArchiveRecord Progress::begin_record(Milliseconds gap_time) {
  has_news_ = false;
  proto::ArchiveRecord record = record_;
  proto::ArchiveSummary& summary = *record.mutable_summary();
  for (const WaitingCut& cut : waiting_) {
    if (!is_complete(cut)) break;
    proto::ArchivedMoment& moment = *record.add_moments();
    moment.set_time(cut.time_ms);
    moment.set_previous_time(summary.newest_time());
    moment.set_follows_gap(summary.newest_time() != 0 &&
                           cut.stamp > summary.unchanged_until() + gap_time.count());
    moment.mutable_positions()->Add(cut.positions.begin(), cut.positions.end());
    if (moment.follows_gap()) add_gap(summary, summary.newest_time(), cut.time_ms);
    if (summary.oldest_time() == 0) summary.set_oldest_time(cut.time_ms);
    summary.set_newest_time(cut.time_ms);
    summary.set_unchanged_until(cut.unchanged_until);
    summary.set_is_inherited(false);
    recording_through_ = cut.serial;
  }
  return record;
}

void Progress::on_recorded(const proto::ArchiveRecord& record) {
  note_recorded(record);
  if (record.moments().empty()) return;
  lacks_space_.reset();
  proto::ArchiveSummary& own = *record_.mutable_summary();
  own.set_newest_time(record.summary().newest_time());
  own.set_unchanged_until(record.summary().unchanged_until());
  own.set_is_inherited(false);
  *own.mutable_gaps() = record.summary().gaps();
  on_pruned(std::max(own.oldest_time(), record.summary().oldest_time()));
  while (!waiting_.empty() && waiting_.front().serial <= recording_through_) {
    own.set_unchanged_until(std::max(own.unchanged_until(), waiting_.front().unchanged_until));
    waiting_.pop_front();
  }
  promote();
}

void Progress::note_recorded(const proto::ArchiveRecord& record) {
  recorded_.Clear();
  for (const proto::ArchivedGroup& group : record.groups())
    *recorded_.Add() = group_position(static_cast<std::uint32_t>(recorded_.size()),
                                      group.archived(), group.archived_term());
}

void Progress::on_pruned(std::uint64_t oldest_ms) {
  proto::ArchiveSummary& own = *record_.mutable_summary();
  own.set_oldest_time(oldest_ms);
  while (!own.gaps().empty() && own.gaps(0).to_time() <= oldest_ms)
    own.mutable_gaps()->DeleteSubrange(0, 1);
}

std::uint32_t Progress::copying_groups() const {
  return static_cast<std::uint32_t>(std::ranges::count_if(record_.groups(), needs_state));
}

// A suspended replica writes no snapshot.
Result<void> Progress::check_copies() const {
  for (std::size_t id = 0; std::cmp_less(id, record_.groups_size()); ++id)
    if (head(id).is_failed() && needs_state(head(id)))
      return fail(ReplyCode::internal_error,
                  fmt::format("group {} has failed before its copy was complete, so no moment can "
                              "be archived. Run 'warrenctl diagnose'",
                              id));
  if (!lacks_space_) return {};
  return fail(ReplyCode::resource_error,
              fmt::format("the leader of group {} is short of disk space, and discards its log "
                          "before that is archived, so there is no new moment. Add space",
                          *lacks_space_));
}

}  // namespace warren::archive
