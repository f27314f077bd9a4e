#include "broker/queue_group/reads/replica_reads.h"

#include <algorithm>
#include <iterator>

#include "broker/queue/stream/stream_rows.h"
#include "broker/queue_group/reads/page_plan.h"
#include "broker/queue_group/reads/stream_extents.h"
#include "broker/queue_group/reads/visible_rows.h"

namespace warren::queue_group {

namespace {

// The limit for one page, for all pages of a lane, and for reading ahead, where a ReadWindow may
// raise it. A read can load a MiB however small the row is.
constexpr std::size_t max_disk_reads = 16;
// After this time without an answer of the disk or the quorum, another replica is asked.
constexpr Milliseconds replica_patience{1500};
// How long a follower may take to reach LogRead::known_end.
constexpr Milliseconds known_end_patience{500};
// A stream counts as followed, and entries that were read ahead are kept, for this long.
constexpr Milliseconds reader_linger{3000};
constexpr Milliseconds read_sweep_interval{100};
// Parts are not cached, so those this close to the end of the log count as recent.
constexpr std::uint64_t recent_part_entries = 256;
// A survey's stream or row takes as long as copying this many bytes.
constexpr std::size_t surveyed_item_bytes = 64;

// `visit` may remove its element from the list.
template <typename List, typename Visit>
void for_each_position(List& list, Visit visit) {
  for (auto at = list.begin(); at != list.end();)
    visit(at++);
}

}  // namespace

ReplicaReads::ReplicaReads(GroupId id, raft_group::GroupSet& groups, QueueReplica& replica,
                           const LoadSetting& setting)
    : id_(id),
      groups_(groups),
      replica_(replica),
      setting_(setting),
      loader_(id, replica, setting) {
  replica_.set_watcher(this);
}

ReplicaReads::~ReplicaReads() {
  replica_.set_watcher(nullptr);
}

void ReplicaReads::refuse_all() {
  if (raft_group::Group* group = groups_.find(id_)) group->set_has_readers(false);
  for (auto& [stream, followed] : followed_)
    ready_.splice(ready_.end(), followed.waiting);
  for (Jobs* jobs : {&ready_, &watching_, &confirming_, &queued_, &loading_})
    while (!jobs->empty())
      answer(*jobs, jobs->begin(), {});
}

bool ReplicaReads::is_usable() const {
  return !is_restored_ && groups_.find(id_)->is_readable();
}

bool ReplicaReads::is_idle(BootTime now) const {
  return now > asked_at_ + reader_linger && followed_.empty() && ready_.empty() &&
         watching_.empty() && confirming_.empty() && queued_.empty() && loading_.empty();
}

void ReplicaReads::ask(ReplicaQuery query, ReplicaAsker asker, BootTime now) {
  asked_at_ = now;
  const bool may_await_end = query.read.known_end > query.read.from && !replica_.leads();
  if (may_await_end) query.wait = known_end_patience;
  if (query.waits() || may_await_end) {
    if (followed_.empty()) groups_.find(id_)->set_has_readers(true);
    followed_[query.read.stream].until = now + reader_linger;
  }
  const BootTime deadline = query.wait == never ? never : now + query.wait;
  ready_.push_back({std::move(query), std::move(asker), deadline});
}

void ReplicaReads::on_applied(const QueueApplied& applied) {
  const queue::Effects& effects = applied.queues;
  bool is_followed = false;
  for (const auto* streams : {&effects.grown, &effects.configured, &effects.removed})
    for (const QueueId stream : *streams) {
      watches_.wake(stream);
      if (const auto at = followed_.find(stream); at != followed_.end()) {
        is_followed = true;
        ready_.splice(ready_.end(), at->second.waiting);
      }
    }
  if (is_followed) loader_.remember(applied);
}

// Null if the stream has never been used, or this replica has not heard of it yet.
const queue::QueueRecord* ReplicaReads::stream_of(const Job& job) const {
  const queue::QueueRecord* record = machine().find(job.query.read.stream);
  return record != nullptr && record->stream ? record : nullptr;
}

std::uint64_t ReplicaReads::to_stream_time(const queue::QueueRecord& stream,
                                           std::uint64_t wall_ms) const {
  return queue::omitted_standstills(stream, groups_.standstills()).to_group(Stamp(wall_ms)).value;
}

void ReplicaReads::release(Job& job) const {
  setting_.room->demanded -= std::exchange(job.demanded, 0);
  job.page = {};
  job.load.reset();
  job.paid_bytes = 0;
}

void ReplicaReads::answer(Jobs& from, JobAt job, ReplicaAnswer answer) {
  release(*job);
  if (answer.verdict != ReplicaVerdict::unavailable && !replica_.state().damage().empty())
    answer = {};
  if (answer.verdict == ReplicaVerdict::unavailable)
    if (const auto status = groups_.status(id_)) answer.leader = NodeId(status->leader.node);
  if (!job->asker.has_left()) job->asker.done(std::move(answer));
  from.erase(job);
}

bool ReplicaReads::serve_recent(BootTime now, std::size_t& left) {
  for_each_position(confirming_, [this](JobAt job) {
    if (!*job->confirmation) return;
    if (is_confirmed(*job)) return ready_.splice(ready_.end(), confirming_, job);
    answer(confirming_, job, {});
  });
  if (!replica_.leads()) ready_.splice(ready_.end(), watching_);
  if (watches_.take_woken())
    for_each_position(watching_, [this](JobAt job) {
      if (job->watch->is_woken()) ready_.splice(ready_.end(), watching_, job);
    });
  while (!ready_.empty() && left > 0)
    begin(ready_.begin(), now, left);
  if (now >= swept_at_ + read_sweep_interval) sweep(now);
  loader_.flush();
  return !ready_.empty();
}

bool ReplicaReads::is_confirmed(const Job& job) const {
  return job.confirmation && job.confirmation->value_or(false) && replica_.leads();
}

void ReplicaReads::begin(JobAt job, BootTime now, std::size_t& left) {
  const ReplicaQuery& query = job->query;
  const auto to_disk = [&] { queued_.splice(queued_.end(), ready_, job); };
  if (job->asker.has_left()) return answer(ready_, job, {});
  if (query.survey) return survey(job, now, left);
  if (query.question == LogQuestion::part)
    return query.part.entry <= replica_.state().applied() ? to_disk() : answer(ready_, job, {});
  if (machine().queues().was_removed(query.read.stream))
    return answer(ready_, job, {ReplicaVerdict::deleted});
  if (query.question != LogQuestion::read) {
    if (!is_confirmed(*job)) return ask_quorum(job, now);
    return missing_index_page(*job) ? to_disk() : answer_as_leader(job);
  }
  const queue::QueueRecord* record = stream_of(*job);
  if (record == nullptr || (query.read.obeys_pause && record->settings->is_paused()))
    return at_end(job, now);
  skip_unwanted_rows(*job);
  bool meets_old_entry = false;
  PendingPage page(plan_page(machine(), *record, query.read,
                             [&](EntryIndex entry) {
                               meets_old_entry = !loader_.is_recent(entry);
                               return !meets_old_entry;
                             }),
                   loader_);
  if (page.empty())
    return meets_old_entry || missing_index_page(*job) ? to_disk() : at_end(job, now);
  if (!page.has_arrived()) return to_disk();
  left -= std::min(left, page.bytes());
  std::vector<LogItem> items = page.take();
  if (items.empty()) return to_disk();
  answer(ready_, job, page_answer(*job, std::move(items)));
}

// A follower's ends could be lower than those that the asker has seen on another node. So could a
// deposed leader's, and it must not make a reader believe that its offset does not exist.
void ReplicaReads::survey(JobAt job, BootTime now, std::size_t& left) {
  const LogSurvey& asked = *job->query.survey;
  if (!replica_.leads()) return answer(ready_, job, {});
  if (asked.is_confirmed && !is_confirmed(*job)) return ask_quorum(job, now);
  SurveyResult result = survey_streams(machine(), asked, groups_.standstills());
  left -= std::min(left, (asked.streams.size() + result.visited_rows) * surveyed_item_bytes);
  if (result.is_behind && !is_confirmed(*job)) return ask_quorum(job, now);
  if (job->query.wait > BootTime(0) && !job->watch && !result.has_news && !result.is_behind) {
    job->watch = std::make_unique<StreamWatches::Watch>(watches_, job->query.survey);
    return watching_.splice(watching_.end(), ready_, job);
  }
  answer(ready_, job, {.verdict = ReplicaVerdict::answered, .extents = std::move(result.extents)});
}

// The job keeps its progress, so it continues after each page of the index that it loads, and after
// each wait.
void ReplicaReads::skip_unwanted_rows(Job& job) const {
  LogRead& read = job.query.read;
  const queue::QueueRecord* record = stream_of(job);
  if (record == nullptr || job.query.question != LogQuestion::read) return;
  read.from = read.from_time_ms ? skip_earlier_rows(*record, read.from,
                                                    to_stream_time(*record, *read.from_time_ms))
                                : VisibleRows(*record, read.isolation).skip_hidden(read.from);
}

// Only the leader can tell a read that does not wait that there is nothing.
void ReplicaReads::at_end(JobAt job, BootTime now) {
  const LogRead& read = job->query.read;
  const queue::QueueRecord* record = stream_of(*job);
  const Ordinal end = record == nullptr ? Ordinal() : VisibleRows(*record, read.isolation).end();
  const bool awaits_end = end < read.known_end && now < job->deadline && !replica_.leads();
  if (!job->query.waits() && !awaits_end)
    return is_confirmed(*job) ? answer(ready_, job, page_answer(*job, {})) : ask_quorum(job, now);
  if (!groups_.find(id_)->is_current(now)) return answer(ready_, job, {});
  if (now >= job->deadline) return answer(ready_, job, page_answer(*job, {}));
  Jobs& waiting = followed_[job->query.read.stream].waiting;
  waiting.splice(waiting.end(), ready_, job);
}

void ReplicaReads::ask_quorum(JobAt job, BootTime now) {
  if (!replica_.leads()) return answer(ready_, job, {});
  job->confirmation = std::make_shared<std::optional<bool>>();
  job->due = now + replica_patience;
  confirming_.splice(confirming_.end(), ready_, job);
  groups_.confirm_lead(id_, [result = job->confirmation](bool leads) { *result = leads; });
  setting_.wake();
}

void ReplicaReads::answer_as_leader(JobAt job) {
  const queue::QueueRecord* record = stream_of(*job);
  const raft::Status status = *groups_.status(id_);
  ReplicaAnswer found{ReplicaVerdict::answered, NodeId(status.leader.node)};
  if (job->query.question == LogQuestion::bounds) found.bounds = bounds_of(record);
  if (record != nullptr && job->query.question == LogQuestion::time)
    found.offset =
        std::min(queue::offset_at_time(*record, to_stream_time(*record, job->query.timestamp_ms)),
                 queue::stable_offset(*record));
  found.replicas = {found.leader, Term(status.term.value), {found.leader}};
  for (const raft::MemberId& voter : status.configuration.voters)
    if (!std::ranges::count(found.replicas.members, NodeId(voter.node)))
      found.replicas.members.emplace_back(voter.node);
  std::ranges::sort(found.replicas.members);
  answer(ready_, job, std::move(found));
}

ReplicaAnswer ReplicaReads::page_answer(const Job& job, std::vector<LogItem> items) const {
  const queue::QueueRecord* record = stream_of(job);
  const bool timed_out = items.empty() && job.query.waits();
  ReplicaAnswer found{timed_out ? ReplicaVerdict::at_end : ReplicaVerdict::answered};
  LogPage& page = found.page;
  page = {std::move(items), job.query.read.from, {}, {}, id_};
  if (record != nullptr) {
    page.first = queue::first_offset(*record);
    page.end = record->messages.top().next;
    page.unstable = page.end.value - queue::stable_offset(*record).value;
  }
  if (page.items.empty()) return found;
  // The tail of a compacted stream has rows that were replaced.
  if (record != nullptr && !record->uses_log()) {
    page.first = std::min(page.first, page.items.front().row.offset);
    if (const Standstills& standstills = groups_.standstills(); !standstills.empty())
      for (LogItem& item : page.items)
        item.row.timestamp_ms = standstills.to_wall(item.row.arrived).value;
  }
  page.next = page.items.back().row.end();
  if (record != nullptr)
    page.next = VisibleRows(*record, job.query.read.isolation).skip_hidden(page.next);
  return found;
}

// Returns an offset whose page of the index the job needs, unless that page is in memory.
std::optional<Ordinal> ReplicaReads::missing_index_page(const Job& job) const {
  const queue::QueueRecord* record = stream_of(job);
  const stream_log::Index* index = record == nullptr ? nullptr : record->messages.log();
  const LogQuestion question = job.query.question;
  if (index == nullptr || (question != LogQuestion::read && question != LogQuestion::time))
    return std::nullopt;
  const Ordinal from = question == LogQuestion::time ? index->search_start(job.query.timestamp_ms)
                                                     : job.query.read.from;
  if (question == LogQuestion::read && from >= VisibleRows(*record, job.query.read.isolation).end())
    return std::nullopt;
  return index->missing_page(from) ? std::optional(from) : std::nullopt;
}

// A page is answered in one piece once its size has been deducted from the budgets of enough turns.
bool ReplicaReads::serve_old(BootTime now, std::size_t& left) {
  while (!queued_.empty() && setting_.room->demanded < max_disk_reads &&
         loading_.size() < 2 * max_disk_reads)
    admit(queued_.begin(), now);
  bool has_finished = false;
  for_each_position(loading_, [&](JobAt job) {
    if (left == 0 || !job->page.has_arrived() || (job->load && !job->load->has_arrived)) return;
    const bool is_old_part =
        job->load && job->load->contents &&
        job->query.part.entry.next(recent_part_entries) < replica_.state().applied();
    const std::size_t bytes = is_old_part ? job->load->contents->bytes : job->page.bytes();
    const std::size_t step = std::min(left, bytes - job->paid_bytes);
    left -= step;
    job->paid_bytes += step;
    if (job->paid_bytes < bytes) return;
    finish(job, now);
    has_finished = true;
  });
  loader_.flush();
  // Other groups of the lane may wait for the room that has become free.
  return left == 0 || has_finished;
}

std::vector<LogItem> ReplicaReads::plan_from_disk(const queue::QueueRecord& record,
                                                  const LogRead& request, std::size_t most_reads,
                                                  std::size_t& reads) const {
  return plan_page(machine(), record, request, [&](EntryIndex entry) {
    if (!loader_.needs_reading(entry)) return true;
    if (reads == most_reads) return false;
    ++reads;
    return true;
  });
}

void ReplicaReads::admit(JobAt job, BootTime now) {
  const ReplicaQuery& query = job->query;
  if (job->asker.has_left() || setting_.store.read_age() > replica_patience)
    return answer(queued_, job, {});
  const queue::QueueRecord* record = stream_of(*job);
  skip_unwanted_rows(*job);
  if (query.question == LogQuestion::part) {
    job->demanded = 1;
    job->load = loader_.want(query.part.entry);
  } else if (const auto offset = missing_index_page(*job)) {
    const stream_log::Index& index = *record->messages.log();
    job->demanded = 1;
    job->page_key = *index.missing_page(*offset);
    job->load = loader_.want_index_page(index.part_reader(), job->page_key);
  } else if (record != nullptr && query.question == LogQuestion::read) {
    auto items = plan_from_disk(*record, query.read, max_disk_reads, job->demanded);
    const Ordinal next = items.empty() ? query.read.from : items.back().row.end();
    job->page = PendingPage(std::move(items), loader_);
    if (!job->page.empty())
      job->paid_bytes =
          credits_.exempt_bytes({query.read.stream, job->page.first_row().offset, next,
                                 record->messages.top().next, job->page.bytes()},
                                now + reader_linger);
    job->planned_stable = queue::stable_offset(*record);
    ahead_.erase({query.read.stream, query.read.from});
  }
  setting_.room->demanded += job->demanded;
  job->due = now + replica_patience;
  loading_.splice(loading_.end(), queued_, job);
}

void ReplicaReads::finish(JobAt job, BootTime now) {
  if (job->query.question == LogQuestion::part) return finish_part(job);
  const queue::QueueRecord* record = stream_of(*job);
  // If the cleaner or an abort has replaced the page of the index meanwhile, the job begins again.
  if (const auto offset = job->load ? missing_index_page(*job) : std::nullopt)
    if (record->messages.log()->missing_page(*offset) == job->page_key)
      return finish_index_page(job, *offset, now);
  if (!job->page.empty() && record != nullptr) {
    const stream_log::Row first = job->page.first_row();
    if (std::vector<LogItem> items = job->page.take(); !items.empty()) {
      ReplicaAnswer found = page_answer(*job, std::move(items));
      // A row that was unstable may have been aborted meanwhile, which its item does not show.
      if (found.page.items.back().row.end() > job->planned_stable)
        found.page.unstable = found.page.end.value - job->planned_stable.value;
      if (!job->query.read.from_time_ms) read_ahead(job->query.read, found.page, now);
      return answer(loading_, job, std::move(found));
    }
    // The row is not lost if it was removed during the read, or the cleaner has replaced it.
    LogRead request = job->query.read;
    request.max_bytes = 0;
    const auto rows = plan_page(machine(), *record, request, [](EntryIndex) { return true; });
    if (!rows.empty() && rows.front().row == first)
      return answer(loading_, job, {.verdict = ReplicaVerdict::missing, .offset = first.offset});
  }
  release(*job);
  ready_.splice(ready_.end(), loading_, job);
}

// The page is used at once, because the next one that is loaded may evict it.
void ReplicaReads::finish_index_page(JobAt job, Ordinal offset, BootTime now) {
  const auto& bytes = job->load->index_page;
  if (!bytes || !stream_of(*job)->messages.log()->add_page(offset, *bytes))
    return answer(loading_, job, {.verdict = ReplicaVerdict::missing, .offset = offset});
  release(*job);
  const bool is_read = job->query.question == LogQuestion::read;
  Jobs& next = is_read ? queued_ : ready_;
  next.splice(next.begin(), loading_, job);
  return is_read ? admit(job, now) : answer_as_leader(job);
}

// A part is served for as long as it is stored, even if no message refers to it any more.
void ReplicaReads::finish_part(JobAt job) {
  ReplicaAnswer found{ReplicaVerdict::answered};
  if (const queue::Content* content = job->load->at(job->query.part.slot))
    found.page.items.push_back({{}, *content});
  else if (replica_.names(job->query.part.entry))
    found.verdict = ReplicaVerdict::missing;
  answer(loading_, job, std::move(found));
}

// Keeps or loads the entries for twice as much as the reader has just got.
void ReplicaReads::read_ahead(LogRead request, const LogPage& page, BootTime now) {
  const LoadRoom& room = *setting_.room;
  if (room.bytes >= 2 * room.limit) return;
  // Without room to load more, a partly read entry is still kept.
  const std::size_t window = loader_.window().size(max_disk_reads);
  const bool may_load = room.bytes < room.limit && room.reading < window;
  const auto twice = [](std::uint64_t amount) {
    return static_cast<std::uint32_t>(std::min<std::uint64_t>(2 * amount, UINT32_MAX));
  };
  request.from = page.next;
  request.max_bytes = twice(request.max_bytes);
  request.max_records =
      std::max<std::uint32_t>(twice(request.max_records), static_cast<std::uint32_t>(window));
  const std::size_t most = may_load ? std::max(window - room.reading, max_disk_reads) : 0;
  std::size_t reads = 0;
  PendingPage next(plan_from_disk(*machine().find(request.stream), request, most, reads), loader_);
  if (!next.empty()) ahead_[{request.stream, page.next}] = {std::move(next), now + reader_linger};
}

void ReplicaReads::sweep(BootTime now) {
  swept_at_ = now;
  raft_group::Group& group = *groups_.find(id_);
  const bool is_current = group.is_current(now);
  for (auto at = followed_.begin(); at != followed_.end();) {
    Followed& followed = at->second;
    if (!followed.waiting.empty()) followed.until = now + reader_linger;
    for_each_position(followed.waiting, [&](JobAt job) {
      if (!is_current || now >= job->deadline || job->asker.has_left())
        ready_.splice(ready_.end(), followed.waiting, job);
    });
    at = now > followed.until ? followed_.erase(at) : std::next(at);
  }
  group.set_has_readers(!followed_.empty());
  for_each_position(watching_, [&](JobAt job) {
    if (now >= job->deadline || job->asker.has_left()) ready_.splice(ready_.end(), watching_, job);
  });
  const auto is_overdue = [now](const Job& job) {
    const bool has_arrived = job.page.has_arrived() && (!job.load || job.load->has_arrived);
    return now >= job.due && (!has_arrived || (job.confirmation && !*job.confirmation));
  };
  for (Jobs* jobs : {&confirming_, &loading_})
    for_each_position(*jobs, [&](JobAt job) {
      if (is_overdue(*job)) answer(*jobs, job, {});
    });
  std::erase_if(ahead_, [now](const auto& ahead) { return now > ahead.second.until; });
  credits_.forget_idle(now);
  loader_.forget_unused();
}

}  // namespace warren::queue_group
