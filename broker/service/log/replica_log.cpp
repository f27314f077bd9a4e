#include "broker/service/log/replica_log.h"

#include <fmt/format.h>

#include <algorithm>
#include <cstdint>
#include <utility>

#include "broker/catalog/arguments.h"

namespace warren::service {

namespace {

using queue_group::LogQuestion;
using queue_group::ReplicaQuery;
using queue_group::ReplicaVerdict;

// Pages and parts that other nodes may be sending to one reactor at once.
constexpr std::size_t remote_page_window = 16;
// A read waits on another node for this long, and is then repeated. A cancelled one also stays for
// that time, so reads only poll once there are very many.
constexpr Milliseconds remote_read_wait{3000}, crowded_read_wait{100};
constexpr std::size_t max_remote_waits = 4096;
constexpr Milliseconds log_retry_interval{50}, log_watch_interval{250};
// Of this many resting calls, one more is repeated in each interval.
constexpr std::size_t resting_calls_per_probe = 100;

Error stream_deleted() {
  return {ReplyCode::not_found, "the stream has been deleted"};
}

std::string describe_stream(const catalog::Snapshot& catalog, const ReplicaQuery& query) {
  const catalog::QueueInfo* info = catalog.queue(query.read.stream);
  return info == nullptr ? fmt::format("a stream in group {}", query.group)
                         : fmt::format("stream '{}' in vhost '{}'", info->name, info->vhost);
}

Error data_lost(const catalog::Snapshot& catalog, const ReplicaQuery& query, Ordinal offset) {
  const std::string data = query.question == LogQuestion::part ? "a part of a large message"
                                                               : fmt::format("offset {}", offset);
  return {ReplyCode::internal_error,
          fmt::format("no replica can read {} of {}: it is damaged or lost. Restore a backup, or "
                      "continue at a later offset",
                      data, describe_stream(catalog, query))};
}

BootTime survey_wait(const ReplicaQuery& query) {
  return query.survey ? query.survey->wait : Milliseconds(0);
}

// A reader that has joined another's query may have asked for less.
void limit_page(LogPage& page, const LogRead& request) {
  queue_group::PageLimit limit(request);
  const auto end =
      std::ranges::find_if(page.items, [&](const LogItem& item) { return !limit.take(item.row); });
  if (end == page.items.end()) return;
  page.items.erase(end, page.items.end());
  page.next = page.items.back().row.end();
}

// A committed read from this offset on would have had to wait.
Ordinal known_end_of(const LogPage& page) {
  if (page.items.empty() || page.next < page.stable()) return page.stable();
  return page.items.back().row.end();
}

template <typename Value, typename Select>
Done<queue_group::ReplicaAnswer> selecting(Done<Value> done, Select select) {
  return [done = std::move(done), select](Result<queue_group::ReplicaAnswer> answer) {
    if (!answer) return done(std::unexpected(std::move(answer.error())));
    done(Value(std::invoke(select, *std::move(answer))));
  };
}

}  // namespace

ReplicaLog::ReplicaLog(runtime::Scheduler& reactor, ReplicaAccess& replicas,
                       Milliseconds time_limit)
    : reactor_(reactor),
      replicas_(replicas),
      time_limit_(time_limit),
      retry_timer_(reactor),
      watch_timer_(reactor) {}

LogReadId ReplicaLog::read(const LogRead& request, Done<LogPage> done) {
  return begin({.read = request}, selecting(std::move(done), &Answer::page));
}

LogReadId ReplicaLog::survey(LogSurvey request, Done<LogExtents> done) {
  const auto shared = std::make_shared<const LogSurvey>(std::move(request));
  return begin({.question = LogQuestion::survey, .group = shared->group, .survey = shared},
               selecting(std::move(done), &Answer::extents));
}

void ReplicaLog::read_part(GroupId group, MessageId part,
                           Done<std::optional<queue::Content>> done) {
  begin({.question = LogQuestion::part, .group = group, .part = part},
        selecting(std::move(done), [](const Answer& answer) {
          const std::vector<LogItem>& items = answer.page.items;
          return items.empty() ? std::nullopt : std::optional(items.front().content);
        }));
}

void ReplicaLog::bounds(QueueId stream, Done<LogBounds> done) {
  begin({.question = LogQuestion::bounds, .read = {stream}},
        selecting(std::move(done), &Answer::bounds));
}

void ReplicaLog::find_time(QueueId stream, std::uint64_t timestamp_ms, Done<Ordinal> done) {
  begin({.question = LogQuestion::time, .read = {stream}, .timestamp_ms = timestamp_ms},
        selecting(std::move(done), &Answer::offset));
}

void ReplicaLog::replicas(QueueId stream, Done<LogReplicas> done) {
  begin({.question = LogQuestion::replicas, .read = {stream}},
        selecting(std::move(done), &Answer::replicas));
}

// Only a current replica lets a read wait beyond the end, even if it is for no time.
void ReplicaLog::check_current(NodeId node, GroupId group, QueueId stream,
                               std::function<void(bool)> done) {
  const LogRead read{
      .stream = stream, .from = Ordinal(INT64_MAX), .isolation = Isolation::uncommitted};
  const std::function<void(Answer)> answered =
      guard_.guard([done = std::move(done)](const Answer& answer) {
        done(answer.verdict == ReplicaVerdict::at_end);
      });
  replicas_.ask(node, {.group = group, .read = read}, {runtime::posting(reactor_, answered)});
}

ReplicaLog::ReadKey ReplicaLog::key_of(const LogRead& read) {
  // Readers that have passed the offset from which they follow get the same rows.
  const auto follows_from =
      read.follows_from ? std::optional(std::max(*read.follows_from, read.from)) : std::nullopt;
  return {read.stream, read.from, read.obeys_pause, follows_from, read.isolation};
}

// Other calls cannot share a query, because its answer may be older than they are.
LogReadId ReplicaLog::begin(const ReplicaQuery& query, Done<Answer> done) {
  const LogReadId waiter(++last_id_);
  CallId id(last_id_);
  if (query.waits()) id = shared_.try_emplace(key_of(query.read), id).first->second;
  const auto [at, is_new] = calls_.try_emplace(id, Call{query});
  Call& call = at->second;
  call.waiters.push_back({waiter, query.read, std::move(done)});
  waiters_.emplace(waiter, id);
  if (!is_new) return waiter;
  call.deadline = query.waits() ? never : reactor_.now() + time_limit_ + survey_wait(query);
  if (!query.waits() && !watch_timer_.is_active()) watch_later();
  dispatch(id);
  return waiter;
}

void ReplicaLog::cancel(LogReadId id) {
  const auto waiter = waiters_.extract(id);
  const auto call = waiter ? calls_.find(waiter.mapped()) : calls_.end();
  if (call == calls_.end()) return;
  std::erase_if(call->second.waiters, [id](const Waiter& one) { return one.id == id; });
  if (!call->second.waiters.empty()) return;
  take(call->first);
  fill_window();
}

void ReplicaLog::on_catalog(std::shared_ptr<const catalog::Snapshot> catalog) {
  catalog_ = std::move(catalog);
  for (auto& [id, call] : calls_) {
    if (call.stage == Stage::failing || !call.query.names_stream()) continue;
    if (is_deleted(call.query.read.stream))
      fail_later(id, call, stream_deleted());
    else if (call.stage == Stage::paused && !is_paused(call))
      dispatch(id);
  }
  fill_window();
}

// A stream's id is the catalog index of its creation.
bool ReplicaLog::is_deleted(QueueId stream) const {
  return stream.value <= catalog_->index().value && catalog_->queue(stream) == nullptr;
}

bool ReplicaLog::is_paused(const Call& call) const {
  if (call.query.question != LogQuestion::read || !call.query.read.obeys_pause) return false;
  const catalog::QueueInfo* info = catalog_->queue(call.query.read.stream);
  return info != nullptr && info->pause;
}

// Sets the query's group. The result is null if the catalog does not know the stream yet.
Result<const catalog::GroupInfo*> ReplicaLog::locate(ReplicaQuery& query) const {
  if (query.names_stream()) {
    if (is_deleted(query.read.stream)) return std::unexpected(stream_deleted());
    const catalog::QueueInfo* info = catalog_->queue(query.read.stream);
    if (info == nullptr) return nullptr;
    if (!info->hidden() && !catalog::is_stream(info->arguments))
      return fail(ReplyCode::precondition_failed,
                  fmt::format("queue '{}' in vhost '{}' is not a stream", info->name, info->vhost));
    query.group = info->group;
  }
  return catalog_->group(query.group);
}

// Never calls a waiter, and never removes a call.
void ReplicaLog::dispatch(CallId id) {
  Call& call = calls_.at(id);
  const auto group = locate(call.query);
  if (!group) return fail_later(id, call, group.error());
  if (call.query.waits() && is_paused(call)) {
    call.stage = Stage::paused;
    return;
  }
  const NodeId node = *group == nullptr ? NodeId() : choose(call, **group);
  if (node) return send(id, call, node);
  if (*group != nullptr && !call.lacking.empty() &&
      std::ranges::all_of((*group)->desired, [&](const catalog::MemberAssignment& member) {
        return std::ranges::count(call.lacking, member.node) != 0;
      }))
    return fail_later(id, call, data_lost(*catalog_, call.query, call.missing));
  rest(id, call);
}

// This node comes first, since asking it costs next to nothing. The order of the other members
// differs from node to node, which spreads the readers.
NodeId ReplicaLog::choose(const Call& call, const catalog::GroupInfo& group) {
  const NodeId self = replicas_.self();
  const auto is_untried = [&](NodeId node) { return std::ranges::count(call.tried, node) == 0; };
  if (group.names(self) && is_untried(self)) return self;
  const Sources& sources = sources_[group.id];
  std::vector<NodeId> order{call.hint, call.query.reads_bodies() ? sources.reader : sources.leader};
  for (std::size_t i = 0; i < group.desired.size(); ++i)
    order.push_back(group.desired[(self.value + i) % group.desired.size()].node);
  for (const catalog::MemberAssignment& member : group.former)
    order.push_back(member.node);
  const std::vector<NodeId> responsive = replicas_.responsive_nodes();
  const auto found = std::ranges::find_if(order, [&](NodeId node) {
    return node != self && is_untried(node) && std::ranges::count(responsive, node) != 0;
  });
  return found == order.end() ? NodeId() : *found;
}

// A read waits on another node only if it is known to be at the end. Otherwise it counts against
// the window, which a waiting read would block.
void ReplicaLog::send(CallId id, Call& call, NodeId node) {
  const bool is_remote = node != replicas_.self();
  const auto end = remote_ends_.find(call.query.read.stream);
  const bool is_at_end =
      call.is_at_end || (end != remote_ends_.end() && call.query.read.from >= end->second);
  const bool waits = call.query.waits() && !call.is_probe && (!is_remote || is_at_end);
  if (is_remote && !waits && call.query.reads_bodies()) {
    if (in_window_ == remote_page_window) {
      call.stage = Stage::queued;
      return queued_.push_back(id);
    }
    call.is_in_window = true;
    ++in_window_;
  }
  call.query.wait = call.is_probe ? BootTime(0) : survey_wait(call.query);
  if (waits) call.query.wait = never;
  const bool waits_remotely = is_remote && call.query.wait > BootTime(0);
  if (waits_remotely)
    call.query.wait = std::min<BootTime>(
        call.query.wait, ++remote_waits_ > max_remote_waits ? crowded_read_wait : remote_read_wait);
  if (is_remote && !watch_timer_.is_active()) watch_later();
  call.stage = Stage::asking;
  call.asked = node;
  call.attempt = std::make_shared<bool>();
  const std::weak_ptr<const void> attempt = call.attempt;
  const std::function<void(Answer)> answered = guard_.guard([=, this](Answer answer) {
    if (waits_remotely) --remote_waits_;
    if (attempt.expired()) return;
    on_answer(id, std::move(answer));
    fill_window();
  });
  replicas_.ask(node, call.query, {runtime::posting(reactor_, answered), attempt});
}

void ReplicaLog::end_attempt(Call& call) {
  call.attempt.reset();
  if (std::exchange(call.is_in_window, false)) --in_window_;
}

void ReplicaLog::fill_window() {
  while (in_window_ < remote_page_window && !queued_.empty()) {
    const auto call = calls_.find(queued_.front());
    queued_.pop_front();
    if (call != calls_.end() && call->second.stage == Stage::queued) dispatch(call->first);
  }
}

void ReplicaLog::on_answer(CallId id, Answer answer) {
  Call& call = calls_.at(id);
  end_attempt(call);
  if (answer.verdict == ReplicaVerdict::deleted)
    return finish(id, std::unexpected(stream_deleted()));
  if (answer.verdict == ReplicaVerdict::unavailable || answer.verdict == ReplicaVerdict::missing) {
    call.tried.push_back(call.asked);
    call.hint = answer.leader;
    if (answer.verdict == ReplicaVerdict::missing) {
      call.lacking.push_back(call.asked);
      call.missing = answer.offset;
    }
    return dispatch(id);
  }
  Sources& sources = sources_[call.query.group];
  if (call.asked != replicas_.self()) {
    (call.query.reads_bodies() ? sources.reader : sources.leader) = call.asked;
    if (call.query.waits()) remote_ends_[call.query.read.stream] = known_end_of(answer.page);
  }
  if (std::exchange(call.is_probe, false)) wake_resting(sources, sources.resting.size(), false);
  if (is_paused(call)) {
    answer.page.items.clear();
    answer.page.next = call.query.read.from;
  }
  if (!call.query.waits() || !answer.page.items.empty()) return finish(id, std::move(answer));
  call.begin_round();
  call.is_at_end = answer.verdict == ReplicaVerdict::at_end;
  dispatch(id);
}

// While a group is unavailable, only a few of its calls are repeated. The first answer wakes all.
void ReplicaLog::rest(CallId id, Call& call) {
  call.stage = Stage::resting;
  call.begin_round();
  sources_[call.query.group].resting.push_back(id);
  if (retry_timer_.is_active()) return;
  retry_timer_.start_every(log_retry_interval, [this] {
    for (auto& [group, sources] : sources_)
      wake_resting(sources, 1 + (sources.resting.size() / resting_calls_per_probe), true);
    if (std::ranges::all_of(sources_, [](const auto& of) { return of.second.resting.empty(); }))
      retry_timer_.cancel();
  });
}

void ReplicaLog::wake_resting(Sources& sources, std::size_t count, bool as_probes) {
  for (std::size_t left = sources.resting.size(); left > 0 && count > 0; --left) {
    const auto call = calls_.find(sources.resting.front());
    sources.resting.pop_front();
    if (call == calls_.end() || call->second.stage != Stage::resting) continue;
    --count;
    call->second.is_probe = as_probes;
    dispatch(call->first);
  }
}

void ReplicaLog::fail_later(CallId id, Call& call, Error error) {
  end_attempt(call);
  call.stage = Stage::failing;
  reactor_.post(guard_.guard([this, id, error = std::move(error)] {
    if (calls_.contains(id)) finish(id, std::unexpected(error));
  }));
}

std::vector<ReplicaLog::Waiter> ReplicaLog::take(CallId id) {
  const auto taken = calls_.extract(id);
  Call& call = taken.mapped();
  end_attempt(call);
  if (call.query.waits()) shared_.erase(key_of(call.query.read));
  return std::move(call.waiters);
}

// A callback may cancel the waiters after it.
void ReplicaLog::finish(CallId id, Result<Answer> result) {
  const bool is_read = calls_.at(id).query.question == LogQuestion::read;
  std::vector<Waiter> waiters = take(id);
  const auto tell = [&](Waiter& waiter, Result<Answer> own) {
    if (waiters_.erase(waiter.id) == 0) return;
    if (own && is_read) limit_page(own->page, waiter.request);
    waiter.done(std::move(own));
  };
  for (std::size_t i = 0; i + 1 < waiters.size(); ++i)
    tell(waiters[i], result);
  tell(waiters.back(), std::move(result));
}

void ReplicaLog::watch_later() {
  watch_timer_.start_every(log_watch_interval, [this] { watch(); });
}

// Ends calls at their time limit, and gives up queries to nodes that have stopped responding.
void ReplicaLog::watch() {
  const BootTime now = reactor_.now();
  const NodeId self = replicas_.self();
  const std::vector<NodeId> responsive = replicas_.responsive_nodes();
  bool is_needed = false;
  for (auto& [id, call] : calls_) {
    const bool is_remote = call.stage == Stage::asking && call.asked != self;
    is_needed |= is_remote || call.deadline != never;
    if (now >= call.deadline && call.stage != Stage::failing) {
      fail_later(id, call,
                 {ReplyCode::internal_error,
                  fmt::format("{} is unavailable: no replica could answer within {} ms. Try again "
                              "when a majority of its nodes is running",
                              describe_stream(*catalog_, call.query), time_limit_.count())});
    } else if (is_remote && std::ranges::count(responsive, call.asked) == 0) {
      end_attempt(call);
      call.begin_round();
      dispatch(id);
    }
  }
  if (!is_needed || remote_ends_.size() > calls_.size() + max_remote_waits) remote_ends_.clear();
  if (!is_needed) watch_timer_.cancel();
  fill_window();
}

}  // namespace warren::service
