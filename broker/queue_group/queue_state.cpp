#include "broker/queue_group/queue_state.h"

#include <fmt/format.h>

#include <algorithm>
#include <span>
#include <utility>

#include "broker/base/codec.h"
#include "broker/queue_group/cleaner/cleaner_part.h"
#include "broker/queue_group/codec/outcome_codec.h"
#include "broker/queue_group/header_keys.h"
#include "broker/queue_group/log_runs.h"
#include "broker/queue_group/parts/part_run.h"

namespace warren::queue_group {
namespace {

constexpr std::uint8_t part_version = 1;

std::unexpected<Error> malformed_state(const char* what) {
  return fail(ReplyCode::internal_error, std::string("malformed ") + what);
}

// Going on without the part would make this replica differ from the others.
std::unexpected<Error> missing_part(std::string_view what) {
  return fail(ReplyCode::internal_error,
              fmt::format("this version has no replicated part for {}: run the same version as "
                          "the other nodes",
                          what));
}

using SettingsOfQueues = std::vector<std::pair<QueueId, queue::Settings>>;

// Nothing: malformed.
std::optional<SettingsOfQueues> settings_of(const std::vector<QueueCreate>& creates) {
  SettingsOfQueues all;
  for (const QueueCreate& create : creates) {
    ByteReader in(create.settings);
    auto settings = queue::Settings::decode(in);
    if (!settings) return std::nullopt;
    all.emplace_back(create.queue, *std::move(settings));
  }
  return all;
}

bool lacks_index(const queue::QueueRecord* record) {
  return record != nullptr && record->needs_index() && !record->index;
}

// The leader chose these before it resolved the entry's batches, so a purge or a seal counts
// without the messages that they drop.
void apply_early_facts(const QueueEntry& entry, queue::Machine& machine, queue::Effects& effects) {
  for (const queue::DropFact& drop : entry.drops)
    machine.drop(drop.queue, drop.reason, drop.messages, effects);
  for (const queue::ReturnFact& lost : entry.returns)
    machine.settle(lost.queue, queue::SettleKind::requeue_nack, lost.messages, effects);
  for (const DeadLetterDone& done : entry.dead_done)
    machine.finish_dead_letter(done.queue, done.number, effects, done.lost_in);
  for (const queue::UseFact& use : entry.uses)
    machine.note_use(use.queue, use.unused_since);
  for (const queue::ReadFact& read : entry.read_through)
    if (machine.streams().admit_offset(read.queue, read.tag, read.kind))
      machine.read_through(read.queue, read.tag, read.next, read.reset, read.reset_at);
}

// Runs one batch's commands against the machine.
class BatchRun {
 public:
  BatchRun(queue::Machine& machine, PartRun& parts, Stamp stamp, const EntryBatch& batch,
           MessageId first, queue::Effects& effects)
      : machine_(machine),
        parts_(parts),
        stamp_(stamp),
        session_(batch.session),
        verdicts_(batch.verdicts),
        index_(first.entry),
        slot_(first.slot.value),
        effects_(effects) {}

  std::vector<queue::Outcome> apply(std::span<const queue::ClientCommand> commands) {
    std::vector<queue::Outcome> outcomes;
    outcomes.reserve(commands.size());
    for (const queue::ClientCommand& command : commands) {
      later_ = commands.subspan(outcomes.size() + 1);
      outcomes.push_back(std::visit(*this, command));
    }
    return outcomes;
  }

  queue::Outcome operator()(const queue::Publish& p) {
    queue::Enqueue enqueue;
    enqueue.message = {index_, Slot(slot_++)};
    enqueue.size = static_cast<std::uint32_t>(p.content.body.size());
    enqueue.properties =
        static_cast<std::uint32_t>(p.content.properties.size() + p.content.native.size());
    enqueue.priority = p.priority;
    enqueue.stamp = stamp_;
    enqueue.ttl_ms = p.ttl_ms;
    enqueue.delay_ms = p.delay_ms;
    enqueue.duplicate = p.duplicate;
    enqueue.sequence = p.sequence;
    const PropertyKeys headers(p.content.properties, p.content.native, p.content.routing_key);
    enqueue.headers = &headers;
    enqueue.preparation = p.preparation;
    if (p.content.is_batch()) enqueue.batch = p.content.native;
    if (p.restored) enqueue.restored = &p.restored;
    if (p.fencing_token) enqueue.connection = &(connection_ = {session_, p.fencing_token});
    find_full(p);
    enqueue.full = full_queues_;
    enqueue.names_refusers = p.names_refusers;
    if (p.upload) enqueue.upload = {session_, p.upload};
    enqueue.upload_octets = p.upload_octets;
    if (p.queues.size() <= 1) {
      enqueue.queues = std::span(p.queues.data(), p.queues.size());
      return run(enqueue);
    }
    once_.assign(p.queues.begin(), p.queues.end());
    std::sort(once_.begin(), once_.end());
    once_.erase(std::unique(once_.begin(), once_.end()), once_.end());
    enqueue.queues = once_;
    return run(enqueue);
  }
  queue::Outcome operator()(const queue::Settle& s) {
    accepted_.clear();
    for (const queue::Held& held : s.messages)
      if (!next_is_refused()) accepted_.push_back(held.message);
    if (const std::size_t ignored = s.messages.size() - accepted_.size();
        ignored > 0 && !in_transaction_ && !goes_back(s.kind))
      effects_.ignored_acks.push_back({session_, s.queue, ignored});
    if (accepted_.empty()) return {};
    if (in_transaction_) {
      work_.settles.push_back({s.queue, s.kind, accepted_, s.annotations});
      return {};
    }
    // An ack without a checkout removes what an operator has moved to another queue.
    if (s.kind != queue::SettleKind::ack || s.messages.front().checkout != CheckoutId())
      return machine_.settle(s.queue, s.kind, accepted_, effects_, s.annotations);
    machine_.discard(s.queue, queue::Removal::moved, accepted_, effects_);
    return {};
  }
  queue::Outcome operator()(const queue::ChangeMessage& c) {
    return machine_.change_message(c.queue, c.change, next_is_refused(), effects_);
  }
  queue::Outcome operator()(const queue::Purge& p) {
    std::span<const MessageId> spared;
    if (purge_ < verdicts_.spared.size()) spared = verdicts_.spared[purge_++];
    return machine_.purge(p.queue, spared, effects_);
  }
  queue::Outcome operator()(const queue::Seal& s) {
    SealFound found;
    if (seal_ < verdicts_.sealed.size()) found = verdicts_.sealed[seal_++];
    // The leader's verdict cannot include the publishes that were in flight.
    if (const queue::QueueRecord* record = machine_.find(s.queue); record && s.if_no_delayed)
      found.in_use |=
          record->aside() > 0 || std::ranges::any_of(*record->retries, [this](const auto& retry) {
            return retry.second > stamp_;
          });
    return machine_.seal(s.queue, s.if_empty, {found.in_use, found.held}, effects_);
  }
  queue::Outcome operator()(const queue::Part& p) {
    queue::BodyPart part{{index_, Slot(slot_++)}, static_cast<std::uint32_t>(p.octets.body.size())};
    return machine_.add_part({session_, p.upload}, part, effects_);
  }
  queue::Outcome operator()(const queue::DropUpload& d) {
    return machine_.drop_upload({session_, d.upload}, effects_);
  }
  queue::Outcome operator()(const queue::Hold& h) {
    return machine_.hold({session_, h.name}, h.queue, h.message);
  }
  queue::Outcome operator()(const queue::TransactionStep& step) {
    in_transaction_ = step.action == queue::TransactionAction::begin;
    const queue::Outcome outcome = machine_.transact(step, std::exchange(work_, {}), effects_);
    parts_.finish(step, outcome);
    return outcome;
  }
  queue::Outcome operator()(const queue::MoveStep& step) {
    return machine_.move(step, session_, {index_, Slot(slot_)}, effects_);
  }

  queue::Outcome operator()(const queue::PartCommand& command) {
    const bool is_regrouping = command.part == regrouping_part_id;
    if ((command.part == queue::cleaner_part_id || is_regrouping) && !in_transaction_)
      return machine_.clean(
          {command.payload, std::exchange(replacements_, {}), index_, is_regrouping}, effects_);
    return in_transaction_ ? parts_.stage(command, work_) : parts_.apply(command);
  }

 private:
  queue::Outcome run(const queue::Enqueue& enqueue) {
    if (omitted_ > 0) [[unlikely]]
      return omit(enqueue);
    if (enqueue.restored != nullptr && enqueue.restored->as == queue::RestoredAs::replacement &&
        !in_transaction_) {
      replacements_.push_back(queue::Replacement::of(enqueue));
      return {};
    }
    if (!enqueue.batch.empty()) [[unlikely]]
      return run_log_batch(enqueue);
    if (!in_transaction_) return machine_.enqueue(enqueue, effects_);
    work_.add(enqueue, machine_);
    return {};
  }

  // A transaction with a batch lacks one of its items, and is refused. After an announcement, the
  // duplicates among its messages are omitted, or all of them if it was refused.
  queue::Outcome run_log_batch(const queue::Enqueue& enqueue) {
    if (in_transaction_) return {queue::OutcomeCode::rejected, 0};
    if (!enqueue.is_announcement()) return machine_.enqueue(enqueue, effects_);
    const auto header = stream_log::BatchHeader::decode(enqueue.batch);
    const std::size_t records = header ? header->records : 0;
    // The producer's sequence must not pass a message that is refused afterwards.
    const queue::Outcome outcome =
        lacks_parts(later_.first(std::min(records, later_.size())))
            ? queue::Outcome{queue::OutcomeCode::rejected,
                             std::to_underlying(stream_log::BatchRefusal::incomplete)}
            : machine_.enqueue(enqueue, effects_);
    const bool is_accepted = outcome.code == queue::OutcomeCode::ok;
    omitted_ = is_accepted ? outcome.value : records;
    omitted_outcome_ = is_accepted ? queue::Outcome() : outcome;
    return omitted_outcome_;
  }
  bool lacks_parts(std::span<const queue::ClientCommand> commands) const {
    return std::ranges::any_of(commands, [this](const queue::ClientCommand& command) {
      const auto* publish = std::get_if<queue::Publish>(&command);
      if (publish == nullptr || !publish->upload) return false;
      const queue::UploadKey upload{session_, publish->upload};
      return machine_.large_bodies().uploaded_bytes(upload) != publish->upload_octets;
    });
  }
  queue::Outcome omit(const queue::Enqueue& enqueue) {
    --omitted_;
    if (enqueue.upload.upload) machine_.drop_upload(enqueue.upload, effects_);
    return omitted_outcome_;
  }

  // Takes the leader's verdict on the next settled or changed message.
  bool next_is_refused() {
    const bool is_refused =
        refused_ < verdicts_.refused.size() && verdicts_.refused[refused_] == held_;
    refused_ += is_refused ? 1 : 0;
    ++held_;
    return is_refused;
  }

  // Which of its queues the leader found full.
  void find_full(const queue::Publish& p) {
    full_queues_.clear();
    for (QueueId queue : p.queues) {
      if (full_ < verdicts_.full.size() && verdicts_.full[full_] == target_) {
        full_queues_.push_back(queue);
        ++full_;
      }
      ++target_;
    }
  }

  queue::Machine& machine_;
  PartRun& parts_;
  const Stamp stamp_;
  const SessionId session_;
  const Verdicts& verdicts_;
  const EntryIndex index_;
  std::uint32_t slot_;
  queue::Effects& effects_;
  std::uint32_t held_ = 0;   // position among the batch's held
  std::size_t refused_ = 0;  // next of verdicts.refused
  std::size_t purge_ = 0, seal_ = 0;
  std::uint32_t target_ = 0;  // position among the queues of the batch's publishes
  std::size_t full_ = 0;      // next of verdicts.full
  queue::ConnectionId connection_;
  std::vector<QueueId> full_queues_;
  std::vector<QueueId> once_;
  std::vector<MessageId> accepted_;
  bool in_transaction_ = false;
  queue::TransactionWork work_;
  std::uint64_t omitted_ = 0;  // of the next publishes
  queue::Outcome omitted_outcome_;
  std::vector<queue::Replacement> replacements_;  // for the cleaner's next command
  std::span<const queue::ClientCommand> later_;   // the commands after the current one
};

}  // namespace

QueueState::QueueState(std::uint64_t segment_span, const PartTypes& parts, IndexGauge gauge)
    : queue_parts_(segment_span),
      replicated_parts_(parts, {machine_, segment_span}),
      index_meter_(std::move(gauge)) {
  machine_.streams().pages().store().set_page_rows(segment_span);
  machine_.set_index_factory([this](queue::QueueRecord& record, queue::BodyReferences& bodies) {
    return replicated_parts_.make_index(record, bodies);
  });
}

Result<void> QueueState::apply(EntryIndex index, Term term,
                               const std::shared_ptr<const std::string>& data,
                               QueueApplied& applied) {
  auto entry = decode_entry(data);
  if (!entry) return std::unexpected(entry.error());
  const auto creates = settings_of(entry->creates);
  const auto configures = settings_of(entry->configures);
  if (!creates || !configures) return malformed_state("queue settings");

  applied_ = index;
  stamp_ = std::max(stamp_, entry->stamp);
  machine_.set_time(stamp_);
  machine_.streams().set_standstill_ms(entry->standstill_ms);
  std::size_t discarded = applied.queues.discarded_copies.size();
  if (entry->enables_stream_timers) machine_.enable_stream_timers();
  if (entry->stores_arrivals) machine_.store_arrivals();
  machine_.sequenced_producers().refuse_new_in(std::move(entry->refuses_producers));
  machine_.follow_policies(entry->policies_at);
  for (const auto& [queue, settings] : *creates) {
    machine_.create(queue, settings, applied.queues);
    end_unclaimed_sessions(queue, applied.queues);
    if (lacks_index(machine_.find(queue))) return missing_part("an indexed stream");
  }
  if (!entry->ledgers.empty()) machine_.apply(entry->ledgers);
  for (const auto& [queue, settings] : *configures)
    machine_.configure(queue, settings, applied.queues);
  for (QueueId queue : entry->consumed)
    machine_.consume(queue, applied.queues);
  for (const queue::TouchFact& touch : entry->touches)
    machine_.touch(touch.session, touch.queue, applied.queues);
  apply_early_facts(*entry, machine_, applied.queues);
  machine_.release_due(stamp_, applied.queues);
  machine_.streams().resume_aborts(index, applied.queues);
  auto contents = std::make_shared<EntryContents>();
  contents->term = term;
  contents->bytes = raft::uncompressed_size(*data);
  contents->only_parts = true;
  std::uint32_t slot = 0;
  for (const EntryBatch& batch : entry->batches)
    if (auto done = apply_batch(batch, index, slot, *contents, applied); !done) return done;
  for (const queue::MarkFact& mark : entry->marks)
    machine_.mark(mark.queue, mark.level, mark.below, applied.queues, mark.change);
  for (const queue::LapseFact& lapse : entry->lapses)
    machine_.lapse(lapse.session, lapse.queue, lapse.through, applied.queues);
  for (const queue::TouchFact& touch : entry->untouches)
    machine_.untouch(touch.session, touch.queue, applied.queues);
  for (SessionId session : entry->ended) {
    ledger_.end(session);
    machine_.end_session(session, applied.queues);
    replicated_parts_.end_session(session, stamp_, applied.parts);
    applied.ended.push_back(session);
  }
  for (const QueueRemoval& removal : entry->removed) {
    queue_parts_.on_removing(machine_, removal.queue);
    machine_.remove(removal.queue, removal.deleted, applied.queues);
    replicated_parts_.remove_queue(removal.queue, applied.parts);
  }
  for (; discarded < applied.queues.discarded_copies.size(); ++discarded)
    queue_parts_.on_removing(machine_, applied.queues.discarded_copies[discarded]);
  if (entry->forget_removed) machine_.forget_removed(entry->forget_removed);
  index_meter_.follow(machine_, 0);
  if (slot == 0 || contents->messages.size() < slot) return {};
  contents->bytes += contents->messages.size() * sizeof(queue::Content);
  applied.contents.emplace_back(index, std::move(contents));
  return {};
}

// A queue that has come from another group may name sessions that have already ended in this one.
void QueueState::end_unclaimed_sessions(QueueId queue, queue::Effects& effects) {
  const auto unclaimed = machine_.moves().unclaimed().find(queue);
  if (unclaimed == machine_.moves().unclaimed().end()) return;
  for (SessionId session : std::vector(unclaimed->second))
    if (ledger_.ended(session)) machine_.end_session(session, effects);
}

Result<void> QueueState::apply_batch(const EntryBatch& batch, EntryIndex index,
                                     std::uint32_t& next_slot, EntryContents& contents,
                                     QueueApplied& applied) {
  // Only the contents outlive this call, so the commands need not count as owners of the octets.
  auto decoded = decode_batch(Bytes(nullptr, batch.blob.view()));
  // Slots are counted whether or not the batch is applied: readers of the entry know no ledger.
  std::uint32_t first_slot = next_slot;
  if (decoded)
    for (const auto& command : decoded->commands) {
      const auto* publish = std::get_if<queue::Publish>(&command);
      const auto* part = std::get_if<queue::Part>(&command);
      if (publish == nullptr && part == nullptr) continue;
      ++next_slot;
      // Copies of old rows must not evict recent messages from the caches.
      if (!applied.wants_contents || is_replacement(command)) continue;
      if (contents.messages.empty()) contents.messages.reserve(decoded->commands.size());
      contents.messages.emplace_back(publish ? publish->content : part->octets).owner =
          batch.blob.owner();
      contents.only_parts &= publish == nullptr;
    }
  if (ledger_.admit(batch.session, batch.number) != session::Admission::apply) return {};
  std::string octets;
  if (decoded) {
    PartRun parts(replicated_parts_, batch.session, stamp_, applied.parts);
    BatchRun run(machine_, parts, stamp_, batch, {index, Slot(first_slot)}, applied.queues);
    const std::vector<queue::Outcome> outcomes = run.apply(decoded->commands);
    if (const auto id = parts.missing())
      return missing_part(fmt::format("the id {}", std::to_underlying(*id)));
    octets = encode_outcomes(outcomes);
  }
  ledger_.record(batch.session, batch.number, std::move(octets));
  ledger_.release(batch.session, batch.released);
  applied.recorded.push_back(
      {batch.session, batch.number, batch.blob.size(), next_slot - first_slot});
  return {};
}

void QueueState::apply_no_op(EntryIndex index, Term term) {
  applied_ = index;
  machine_.on_new_term(term, index);
}

raft_group::StatePart QueueState::group_part() const {
  ByteWriter group;
  group.u8(part_version);
  group.varint(applied_.value);
  group.varint(stamp_.value);
  group.string(ledger_.serialise());
  group.string(machine_.encoded_group());
  return {"g", group.take()};
}

std::vector<raft_group::StatePart> QueueState::all_parts(QueueParts::Pages pages) const {
  std::vector<raft_group::StatePart> parts{group_part()};
  queue_parts_.add_all(machine_, pages, parts);
  for (const PartSet::Member& member : replicated_parts_.members())
    member.part->snapshot(parts);
  return parts;
}

std::vector<raft_group::StatePart> QueueState::take_parts(bool everything) {
  std::vector<raft_group::StatePart> parts{group_part()};
  queue_parts_.add_changes(machine_, everything, parts);
  for (const PartSet::Member& member : replicated_parts_.members())
    member.part->take_changes(everything, parts);
  machine_.clear_changed();
  return parts;
}

Result<void> QueueState::restore(const std::string& key, const std::string& octets) {
  if (PartSet::is_part_key(key)) {
    const PartSet::Member* member = replicated_parts_.owner_of(key);
    if (member == nullptr) return missing_part(fmt::format("the snapshot key '{}'", key.front()));
    if (member->part->restore(key, octets)) return {};
    return malformed_state("replicated part in a snapshot");
  }
  if (key != "g") {
    if (!queue_parts_.restore(key, octets, machine_)) return malformed_state("queue in a snapshot");
    index_meter_.follow(machine_, queue_parts_.waiting_bytes());
    return {};
  }
  ByteReader in(octets);
  if (in.u8() != part_version) return malformed_state("snapshot: unknown version");
  applied_ = EntryIndex(in.varint());
  stamp_ = Stamp(in.varint());
  auto ledger = session::Ledger::restore(in.string());
  std::string_view machine = in.string();
  if (!in.ok() || !in.at_end() || !ledger || !machine_.restore_group(machine))
    return malformed_state("group in a snapshot");
  ledger_ = std::move(*ledger);
  return {};
}

Result<void> QueueState::on_restored() {
  machine_.clear_changed();
  if (queue_parts_.has_orphans() || machine_.streams().pages().has_orphans())
    return malformed_state("snapshot: segments without their queue");
  bool has_indexes = true, is_complete = true;
  std::size_t open = 0;
  machine_.for_each_queue([&](const queue::QueueRecord& record) {
    has_indexes &= !lacks_index(&record);
    is_complete &= !record.index || record.index->size() == record.messages.size();
    for (const auto& [producer, transaction] : record.transactions->by_producer())
      is_complete &= machine_.sequenced_producers().is_open(record.id, producer);
    open += record.transactions->by_producer().size();
  });
  is_complete &= open == machine_.sequenced_producers().open_count();
  if (!has_indexes) return missing_part("an indexed stream");
  for (const PartSet::Member& member : replicated_parts_.members())
    is_complete &= member.part->on_restored();
  if (!is_complete) return malformed_state("snapshot: a replicated part is incomplete");
  return {};
}

std::size_t QueueState::memory_bytes() const {
  std::size_t total = machine_.memory_bytes();
  for (const PartSet::Member& member : replicated_parts_.members())
    total += member.part->memory_bytes();
  return total;
}

}  // namespace warren::queue_group
