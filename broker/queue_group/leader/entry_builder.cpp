#include "broker/queue_group/leader/entry_builder.h"

#include <algorithm>
#include <iterator>
#include <set>
#include <type_traits>
#include <utility>
#include <variant>

#include "broker/catalog/level_6.h"
#include "broker/catalog/topics/write_locks.h"
#include "broker/catalog/vhost_key.h"
#include "broker/queue/stream/stream_reading.h"
#include "broker/queue_group/codec/compression.h"

namespace warren::queue_group {

namespace {

constexpr std::uint64_t longest_sleep_ms = 3'600'000;
// An entry is applied without interruption, and this many enqueues take a few milliseconds.
constexpr std::size_t max_entry_targets = 8192;

template <typename Fact>
void move_all(std::vector<Fact>& from, std::vector<Fact>& to) {
  std::ranges::move(from, std::back_inserter(to));
  from.clear();
}

bool is_ack(const queue::ClientCommand& command) {
  const auto* settle = std::get_if<queue::Settle>(&command);
  return settle != nullptr && settle->kind == queue::SettleKind::ack;
}

// A batch is quick to apply, but its records count as load, so that batches gather in few entries.
std::size_t records_in(const queue::Content& content) {
  if (!content.is_batch()) [[likely]]
    return 1;
  const auto header = stream_log::BatchHeader::decode(content.native);
  return header ? header->records : 1;
}

// A local group needs only the queues that the batch names. It has no other leader, so its senders
// would otherwise wait for as long as this node's catalog lags, for example on a stalled disk.
bool may_take(const DecodedBatch& batch, GroupId group, const Reconciler& reconciler) {
  if (reconciler.may_resolve(batch.catalog_index)) return true;
  // A queue's id is the catalog index of its creation.
  const auto is_known = [&](QueueId queue) {
    return reconciler.may_resolve(CatalogIndex(queue.value));
  };
  const auto names_known_queues = [&]<typename Command>(const Command& command) {
    if constexpr (requires { command.queues; })
      return std::ranges::all_of(command.queues, is_known);
    else if constexpr (requires { command.queue; })
      return is_known(command.queue);
    else
      return requires { command.upload; } || std::is_same_v<Command, queue::TransactionStep>;
  };
  return is_local(group) && std::ranges::all_of(batch.commands, [&](const auto& command) {
           return std::visit(names_known_queues, command);
         });
}

// A restore sends a DropUpload after it has locked streams against writes. Its entry raises
// QueueTable::forgotten(), so that a later leader takes no batch until its catalog has the locks.
void require_write_locks(const DecodedBatch& batch, const LedGroup& group,
                         const catalog::Snapshot& catalog, QueueEntry& entry) {
  if (catalog.topics().epochs.locks.empty() ||
      batch.catalog_index <= group.machine().queues().forgotten())
    return;
  const auto is_drop = [](const queue::ClientCommand& command) {
    return std::holds_alternative<queue::DropUpload>(command);
  };
  if (std::ranges::any_of(batch.commands, is_drop) && catalog::has_write_lock_in(catalog, group.id))
    entry.forget_removed = std::max(entry.forget_removed, batch.catalog_index);
}

}  // namespace

EntryBuilder::EntryBuilder(const LedGroup& group, queue::Dispatcher& dispatcher,
                           Reconciler& reconciler, queue::StampClock clock)
    : group_(group),
      reconciler_(reconciler),
      clock_(clock),
      resolver_(group.machine(), dispatcher, reconciler, in_flight_),
      built_at_(clock.began - Milliseconds(1)) {}

void EntryBuilder::add(SessionId session, session::Batch batch) {
  Bytes compressed;
  if (auto plain = decompress(batch.payload.view()))
    compressed = std::exchange(batch.payload, Bytes(*std::move(plain)));
  // The batch keeps the bytes alive, so the decoded messages need not share ownership.
  auto decoded = decode_batch(Bytes(nullptr, batch.payload.view()));
  incoming_.push_back({session, std::move(batch), std::move(decoded), std::move(compressed)});
}

void EntryBuilder::add(queue::Needs& needs) {
  QueueEntry& entry = next_.entry;
  move_all(needs.untouches, untouches_);
  move_all(needs.drops, entry.drops);
  for (queue::ReadFact& read : needs.reads)
    if (!reconciler_.snapshot().allows(catalog::level_6))
      read.kind = queue::OffsetKind::below_level_6;
  move_all(needs.reads, entry.read_through);
  move_all(needs.uses, entry.uses);
  move_all(needs.consumed, entry.consumed);
  move_all(needs.marks, entry.marks);
  move_all(needs.touches, entry.touches);
  move_all(needs.lapses, entry.lapses);
  move_all(needs.returns, entry.returns);
}

void EntryBuilder::add(const std::vector<DeadLetterAnswer>& letters) {
  const catalog::Snapshot& catalog = reconciler_.snapshot();
  for (const DeadLetterAnswer& letter : letters) {
    DeadLetterDone& done = next_.entry.dead_done.emplace_back(letter.queue, letter.number);
    if (!letter.is_lost || !catalog.allows(catalog::level_6)) continue;
    if (const auto* source = group_.machine().dead_letters().find(letter.queue))
      done.lost_in = catalog::vhost_key(catalog, source->route.vhost);
  }
}

bool EntryBuilder::is_complete() const {
  return next_.bytes >= group_.config.entry_bytes || next_.targets >= max_entry_targets ||
         next_.is_closed;
}

// Closes the entry if it may not have this batch too.
bool EntryBuilder::make_room(const Incoming& incoming) {
  if (incoming.decoded && incoming.decoded->has_part_commands &&
      is_replacement(incoming.decoded->commands.front())) {
    next_.is_closed = !next_.mix.try_add_alone();
    return !next_.is_closed;
  }
  const QueueId stream = incoming.decoded ? log_stream_of(incoming.decoded->commands) : QueueId();
  next_.is_closed =
      !next_.mix.try_add(stream, incoming.batch.payload.size(), group_.config.own_entry_bytes);
  return !next_.is_closed;
}

bool EntryBuilder::resolve(BootTime now) {
  const bool more = reconciler_.look(next_.entry);
  next_.entry.stamp = clock_.stamp(now);
  std::set<SessionId> blocked;  // preserves the order of each session's batches
  for (auto at = incoming_.begin(); at != incoming_.end() && !is_complete();) {
    const bool ended = group_.state.ledger().ended(at->session);
    if (!ended && (blocked.contains(at->session) ||
                   (at->decoded && !(may_take(*at->decoded, group_.id, reconciler_) &&
                                     throttle_.admits(at->decoded->commands))))) {
      blocked.insert(at++->session);
      continue;
    }
    if (!ended && !make_room(*at)) break;
    if (!ended) take(std::move(*at), now);
    at = incoming_.erase(at);
  }
  return more;
}

// A command that some replica might not understand must not reach the log. It is replaced by a hold
// on no queue, which changes nothing in any version, and has the outcome queue_gone. A transaction
// then lacks one of its items, and is refused.
void EntryBuilder::refuse_part_commands(Incoming& incoming) const {
  bool has_refused = false;
  for (queue::ClientCommand& command : incoming.decoded->commands) {
    const auto* for_part = std::get_if<queue::PartCommand>(&command);
    if (for_part == nullptr ||
        group_.state.replicated_parts().admits(*for_part, reconciler_.snapshot()))
      continue;
    command = queue::Hold();
    has_refused = true;
  }
  if (!has_refused) return;
  incoming.batch.payload =
      encode_batch(incoming.decoded->catalog_index, incoming.decoded->commands);
  incoming.decoded = decode_batch(Bytes(nullptr, incoming.batch.payload.view()));
  incoming.compressed = {};
}

// A batch that this version cannot decode is proposed without its payload, so every replica rejects
// it as malformed. Otherwise a replica on a newer version could decode it and diverge.
void EntryBuilder::take(Incoming incoming, BootTime now) {
  EntryBatch batch{incoming.session, incoming.batch.number, incoming.batch.released};
  bool awaited = false;
  std::size_t enqueues = 0;
  if (incoming.decoded && incoming.decoded->has_part_commands) refuse_part_commands(incoming);
  if (incoming.decoded) {
    batch.verdicts = resolver_.resolve(incoming.session, *incoming.decoded, next_.entry);
    require_write_locks(*incoming.decoded, group_, reconciler_.snapshot(), next_.entry);
    batch.blob = std::move(incoming.batch.payload);
    batch.compressed = std::move(incoming.compressed);
    for (const queue::ClientCommand& command : incoming.decoded->commands) {
      awaited |= !std::holds_alternative<queue::Settle>(command);
      const auto* publish = std::get_if<queue::Publish>(&command);
      if (publish == nullptr) continue;
      next_.targets += publish->queues.size();
      enqueues += publish->queues.size() * records_in(publish->content);
    }
  }
  in_flight_.add_enqueues(enqueues);
  if (awaited) in_flight_.add_awaited();
  const bool only_acks =
      incoming.decoded && std::ranges::all_of(incoming.decoded->commands, is_ack);
  next_.due = std::min(next_.due, only_acks ? now + group_.config.ack_delay : BootTime(0));
  next_.bytes += batch.blob.size();
  next_.entry.batches.push_back(std::move(batch));
}

// The earliest time to propose the next entry. Only an entry of nothing but acks waits on a timer,
// and not once it has half a window of batches: a session whose window is full cannot send credit.
BootTime EntryBuilder::earliest_proposal() const {
  const LeaderConfig& config = group_.config;
  if (next_.bytes >= config.full_entry || next_.is_closed) return BootTime(0);
  const bool is_light = in_flight_.enqueues() < config.light_load;
  const std::size_t limit = is_light ? config.light_entries_in_flight : config.entries_in_flight;
  if (in_flight_.size() >= limit) return never;
  const std::size_t batches = next_.entry.batches.size();
  const bool may_wait = batches > 0 && batches < config.window / 2 && !is_complete() &&
                        !next_.entry.has_facts() && !reconciler_.has_facts();
  return may_wait ? std::min(next_.due, next_due_at()) : BootTime(0);
}

// Returns when an entry is needed only to advance replicated time, which releases delayed messages
// and triggers the queries about prepared ones. None is needed while an entry is in flight: that
// entry advances the time too, or is followed by another turn.
BootTime EntryBuilder::next_due_at() const {
  const auto due = group_.machine().next_due();
  if (!due || in_flight_.size() > 0) return never;
  // Cap the wait and check again later: a due time centuries away does not fit in a deadline.
  const Stamp soon =
      std::min(*due, clock_.stamp(std::max(built_at_, clock_.began)).next(longest_sleep_ms));
  return std::max(clock_.time(soon), built_at_ + Milliseconds(1));
}

BootTime EntryBuilder::next_deadline() const {
  if (unproposed_) return BootTime(0);
  return next_.entry.empty() ? next_due_at() : earliest_proposal();
}

void EntryBuilder::build(BootTime now) {
  QueueEntry& entry = next_.entry;
  resolver_.plan_marks(entry);
  reconciler_.add_facts(entry);
  if (entry.empty() && next_due_at() > now) return;
  move_all(untouches_, entry.untouches);
  entry.stamp = clock_.stamp(now);
  entry.standstill_ms = group_.ports.standstills().total_ms();
  unproposed_ = encode_entry(std::exchange(next_, {}).entry);
  in_flight_.built();
  built_at_ = now;
}

// The entries of several streams are proposed in one turn, so that they share a sync and an append.
bool EntryBuilder::propose(BootTime now) {
  bool has_resolved = false;
  for (; next_.is_closed && propose_next(now); has_resolved = true)
    resolve(now);
  return propose_next(now) || has_resolved;
}

bool EntryBuilder::propose_next(BootTime now) {
  if (!unproposed_ && earliest_proposal() <= now) build(now);
  if (!unproposed_) return false;
  // If the log is full, the entry is kept as resolved and is proposed first once there is room.
  const raft::ProposeResult result = group_.ports.propose(unproposed_);
  if (result.outcome != raft::ProposeOutcome::proposed) return false;
  in_flight_.proposed(EntryIndex(result.index.value));
  unproposed_ = nullptr;
  return !incoming_.empty() || !next_.entry.empty();
}

}  // namespace warren::queue_group
