#include "broker/protocols/kafka/handlers/fetch/pending_fetch.h"

#include <algorithm>
#include <string_view>
#include <utility>

#include "broker/protocols/kafka/broker_list.h"
#include "broker/protocols/kafka/handlers/fetch/zone_replicas.h"
#include "broker/runtime/log.h"

namespace warren::kafka {

namespace {

// The stored bytes of a response, and of one while the node is short of memory for output.
constexpr std::size_t largest_fetch_bytes = 4u << 20, scarce_fetch_bytes = 64u << 10;
constexpr std::size_t max_partition_readers = 128;
constexpr Milliseconds fetch_memory_retry{20}, least_memory_wait{100};
// How long slow partitions hold back the records of others, and how long they take on their own.
constexpr Milliseconds shared_read_patience{1000}, longest_fetch_read{20'000};
constexpr Milliseconds fetch_warning_interval{10'000};

std::uint32_t byte_limit(std::int32_t requested) {
  return static_cast<std::uint32_t>(std::max(requested, 0));
}

}  // namespace

PendingFetch::PendingFetch(Call<FetchRequest> call, std::shared_ptr<FetchSession> session,
                           FetchHistory& history, Redirects redirects)
    : call_(std::move(call)),
      context_(call_.context()),
      history_(history),
      session_(std::move(session)),
      states_(session_->states()),
      positions_(session_->set().positions()),
      redirects_(std::move(redirects)),
      began_(context_.node().reactor().now()),
      memory_(context_.node().memory(), service::Pool::output),
      set_memory_(context_.node().memory(), service::Pool::requests),
      wait_(session_->wait()),
      ports_(make_ports()),
      timer_(context_.node().reactor()) {
  const FetchRequest& request = call_.request();
  if (!is_incremental(request)) start_ = session_->set().first_slot(request);
  if (const QueueId stream = first_unserved()) {
    const auto found = std::ranges::find(states_, stream, &PartitionState::stream);
    if (found != states_.end()) start_ = static_cast<std::size_t>(found - states_.begin());
  }
  if (!session_->is_kept) set_memory_.set(session_->set().memory_bytes());
  const auto max_bytes =
      std::min<std::uint32_t>(byte_limit(request.max_bytes), largest_fetch_bytes);
  const std::uint32_t min_bytes = std::min(byte_limit(request.min_bytes), std::max(max_bytes, 1u));
  const Milliseconds max_wait(
      states_.empty() || !redirects_.empty() ? 0 : std::max(request.max_wait_ms, 0));
  wait_.begin({start_, min_bytes, max_bytes, max_wait, isolation_of(request.isolation_level)},
              [this] { begin_reading(); });
}

PendingFetch::~PendingFetch() {
  if (wait_.is_waiting()) wait_.cancel();
}

PartitionReader::Ports PendingFetch::make_ports() {
  service::ReactorContext& node = context_.node();
  const auto name_of = [&node](QueueId stream) {
    const catalog::QueueInfo* info = node.catalog().queue(stream);
    return info != nullptr ? info->name : std::string();
  };
  const auto hold = [this, &node](GroupId group, QueueId stream, MessageId row) {
    const std::shared_ptr<const void> token = std::make_shared<bool>();
    history_.held_rows.push_back(
        {token, std::make_unique<service::RowHold>(node.groups(), group, stream, row)});
    return token;
  };
  return {
      node.log(), node.converter(), node.memory_waiters(), node.memory(), name_of, hold, [this] {
        on_reader_done();
      }};
}

QueueId& PendingFetch::first_unserved() const {
  return session_->id != 0 ? session_->first_unserved : history_.first_unserved;
}

// The client chooses how long it waits, so a large request gives way when others need its memory.
void PendingFetch::on_tick() {
  if (!is_answered() && session_->follow_catalog()) wait_.on_states_changed();
  if (!is_answered() && call_.memory_bytes() + set_memory_.bytes() >= service::uncharged_bytes &&
      memory_.budget().room_alone(service::Pool::requests) == 0)
    wait_.stop_waiting();
}

std::size_t PendingFetch::budget_bytes() const {
  const bool is_scarce = memory_.budget().is_full(service::Pool::output);
  return std::min<std::size_t>(byte_limit(call_.request().max_bytes),
                               is_scarce ? scarce_fetch_bytes : largest_fetch_bytes);
}

// An exhausted pool closes the clients that do not read, so waiting for it is not in vain.
void PendingFetch::begin_reading() {
  if (is_answered()) return;
  session_->follow_catalog();
  shares_ = plan_fetch(states_, positions_, start_, budget_bytes());
  std::erase_if(shares_,
                [this](const auto& share) { return redirects_.contains(share.partition); });
  std::size_t bytes = 0;
  for (const FetchShare& share : shares_)
    bytes += share.bytes;
  bytes = std::min(bytes, largest_fetch_bytes);
  const BootTime now = context_.node().reactor().now();
  // Such a node may have missed a revocation. The error sends the client to another node.
  const bool lacks_lease = !shares_.empty() && !context_.client.work_budget().may_route();
  if (lacks_lease ||
      (bytes >= service::uncharged_bytes && memory_.budget().is_exhausted(service::Pool::output))) {
    const std::vector<FetchShare> unread = std::exchange(shares_, {});
    if (now < began_ + std::max(Milliseconds(call_.request().max_wait_ms), least_memory_wait))
      return timer_.start(fetch_memory_retry, [this] { begin_reading(); });
    if (lacks_lease)
      for (const FetchShare& share : unread)
        session_->set_unavailable(share.partition);
  }
  if (shares_.empty()) return respond();
  memory_.add(static_cast<std::int64_t>(bytes));
  reading_since_ = now;
  timer_.start(shared_read_patience, [this] { on_reading_late(); });
  start_readers();
}

void PendingFetch::start_readers() {
  const std::uint32_t max_bytes = byte_limit(call_.request().max_bytes);
  const std::string_view zone = call_.request().rack;
  const bool stays_in_zone =
      !zone.empty() && is_in_zone(context_.catalog().node(context_.node().session_id().node), zone);
  while (readers_.size() < std::min(shares_.size(), done_readers_ + max_partition_readers)) {
    const FetchShare& share = shares_[readers_.size()];
    const PartitionState& state = states_[share.partition];
    const FetchPosition& position = positions_[share.partition];
    readers_.emplace_back(
        ports_, PartitionReader::Task{.stream = state.stream,
                                      .from = position.offset,
                                      .end = state.readable_end(),
                                      .stored_bytes = share.bytes,
                                      .max_bytes = std::min(position.max_bytes, max_bytes),
                                      .is_exact = share.is_exact,
                                      .may_exceed = readers_.empty(),
                                      .is_compacted = state.extent->is_compacted,
                                      .epochs = state.epochs,
                                      .isolation = state.isolation,
                                      .awaits_own_replica = stays_in_zone});
  }
}

void PendingFetch::on_reader_done() {
  if (is_answered()) return;
  if (++done_readers_ == shares_.size()) return respond();
  start_readers();
}

void PendingFetch::on_reading_late() {
  if (is_answered()) return;
  const bool has_records = std::ranges::any_of(
      readers_, [](PartitionReader& reader) { return !reader.outcome().batches.empty(); });
  if (has_records || context_.node().reactor().now() >= reading_since_ + longest_fetch_read)
    return respond();
  timer_.start(busy_fetch_patience, [this] { on_reading_late(); });
}

void PendingFetch::respond() {
  timer_.cancel();
  session_->follow_catalog();
  Served served;
  std::size_t left = byte_limit(call_.request().max_bytes);
  for (std::size_t share = 0; share < readers_.size(); ++share) {
    const std::size_t slot = shares_[share].partition;
    take_outcome(share, served.emplace(slot, describe(slot)).first->second, left);
  }
  note_unserved(served);
  FetchResponse response{.session_id = session_->id};
  if (is_incremental(call_.request()))
    report_changes(served, response);
  else
    report_all(served, response);
  call_.answer(response);
}

// The partition's answer without stored records.
FetchResponse::Partition PendingFetch::describe(std::size_t slot) const {
  const PartitionState& state = states_[slot];
  FetchResponse::Partition out;
  out.index = session_->set().members()[slot].index;
  out.error = state.has_failed() || state.extent ? state.error : partition_unavailable;
  if (state.extent && (!state.has_failed() || state.error == ErrorCode::offset_out_of_range)) {
    out.high_watermark = static_cast<std::int64_t>(state.extent->end.value);
    out.last_stable_offset = static_cast<std::int64_t>(state.extent->stable().value);
    out.log_start_offset = static_cast<std::int64_t>(state.extent->first.value);
  }
  if (has_final_gap(state, positions_[slot].offset))
    out.records.append(std::string_view(gap_batch(state.readable_end(), state.epochs)));
  return out;
}

FetchResponse::Partition PendingFetch::report(std::size_t slot, Served& served) {
  const auto found = served.find(slot);
  FetchResponse::Partition out = found == served.end() ? describe(slot) : std::move(found->second);
  if (out.error == ErrorCode::unknown_topic_or_partition && session_->uses_ids() &&
      !session_->find_topic(*session_->set().members()[slot].topic))
    out.error = ErrorCode::unknown_topic_id;
  // Clients return to the leader after an error, so it must be reported here.
  if (const auto to = redirects_.find(slot); to != redirects_.end() && out.error == ErrorCode::none)
    redirect(slot, to->second, out);
  session_->note_report(slot, out);
  return out;
}

// The next request is checked too, because the consumer may not follow.
void PendingFetch::redirect(std::size_t slot, NodeId node, FetchResponse::Partition& out) {
  out.preferred_read_replica = broker_id(node);
  out.records = {};
  history_.redirects.note_redirect(states_[slot].stream, positions_[slot].offset,
                                   context_.node().reactor().now());
  session_->next_zone_check = BootTime(0);
}

void PendingFetch::report_all(Served& served, FetchResponse& response) {
  std::size_t next = session_->set().first_slot(call_.request());
  response.topics.reserve(call_.request().topics.size());
  for (const FetchRequest::Topic& topic : call_.request().topics) {
    auto& partitions = response.topics.emplace_back(topic.name).partitions;
    response.topics.back().id = topic.id;
    partitions.reserve(topic.partitions.size());
    while (partitions.size() < topic.partitions.size())
      partitions.push_back(report(wrap_around(next++, states_.size()), served));
  }
}

void PendingFetch::report_changes(Served& served, FetchResponse& response) {
  const FetchSet& set = session_->set();
  const FetchSet::TopicKey* last_topic = nullptr;
  for (std::size_t slot = 0; slot < states_.size(); ++slot) {
    const bool is_reported = set.is_reported(slot, states_[slot]) && !redirects_.contains(slot);
    if (is_reported && positions_[slot].offset == set.members()[slot].end) continue;
    FetchResponse::Partition out = report(slot, served);
    if (is_reported && out.error == ErrorCode::none && out.records.empty()) continue;
    const FetchSet::TopicKey* topic = set.members()[slot].topic;
    if (std::exchange(last_topic, topic) != topic)
      response.topics.push_back({topic->name, {}, topic->id});
    response.topics.back().partitions.push_back(std::move(out));
  }
}

// Conversion may have made the batches larger than the plan has assumed.
void PendingFetch::take_outcome(std::size_t share, FetchResponse::Partition& out,
                                std::size_t& left) {
  const PartitionState& state = states_[shares_[share].partition];
  PartitionReader::Outcome& outcome = readers_[share].outcome();
  if (!has_backlog(state)) return;
  if (outcome.is_out_of_range) out.error = ErrorCode::offset_out_of_range;
  if (outcome.error && outcome.error->code == ReplyCode::not_found) {
    out.error = ErrorCode::unknown_topic_or_partition;
  } else if (outcome.error) {
    out.error = call_.version() >= 6 ? ErrorCode::kafka_storage_error : partition_unavailable;
    if (reading_since_ >= history_.next_warning) {
      history_.next_warning = reading_since_ + fetch_warning_interval;
      runtime::log_warning("connection {}: cannot fetch from stream '{}': {}",
                           context_.client.name(), ports_.name_of(state.stream),
                           outcome.error->text);
    }
  }
  if (outcome.is_gap)
    outcome.batches.append(std::string_view(gap_batch(state.readable_end(), state.epochs)));
  if (share > 0 && outcome.batches.size() > left) return;
  left -= std::min(left, outcome.batches.size());
  out.records = std::exchange(outcome.batches, {});
  if (outcome.records > 0)
    history_.stats.count(metrics::Flow::deliver_no_ack, state.stream, outcome.records);
}

// The partition that came first has had its chance, even if it has used it in vain.
// In a session, the client cannot change the order, so the last and smallest share also gets a
// turn.
void PendingFetch::note_unserved(const Served& served) {
  if (shares_.empty()) return;
  QueueId& next = first_unserved();
  next = {};
  for (std::size_t step = 1; step < states_.size() && !next; ++step) {
    const std::size_t index = wrap_around(shares_.front().partition + step, states_.size());
    if (has_backlog(states_[index]) &&
        (!served.contains(index) || served.at(index).records.empty()))
      next = states_[index].stream;
  }
  if (!next && session_->id != 0 && shares_.size() > 1)
    next = states_[shares_.back().partition].stream;
}

}  // namespace warren::kafka
