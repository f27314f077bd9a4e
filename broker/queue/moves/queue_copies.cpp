#include "broker/queue/moves/queue_copies.h"

#include <algorithm>
#include <cstdlib>
#include <memory>
#include <utility>
#include <vector>

#include "broker/base/check.h"
#include "broker/queue/ledger/removals.h"
#include "broker/queue/moves/move_payloads.h"
#include "broker/queue/moves/moved_state.h"
#include "broker/queue/state/machine_state.h"

namespace warren::queue {

namespace {

constexpr Outcome step_rejected{OutcomeCode::rejected, 0};

// The deadlines in a copy are already converted. If the clocks of the two groups have drifted apart
// by more than this since, the copy starts again.
constexpr std::int64_t max_shift_error_ms = 500;

// Erases a level's messages in [from, end).
void erase_copied(QueueRecord& record, Ordinal from, Ordinal end, BodyReferences& bodies,
                  Effects& effects) {
  if (from >= std::min(end, record.messages.next(level_of(from)))) return;
  const MessageList& list = record.messages.at(level_of(from)).messages;
  std::vector<MessageId> ids;
  if (list.count(from, end.value - from.value) == 0) return;
  list.for_each(from, [&](const Message& message) {
    if (message.ordinal < end) ids.push_back(message.id);
    return message.ordinal < end;
  });
  for (const Message& message : remove_messages(record, ids, Removal::moved))
    bodies.release(message.id, effects);
}

}  // namespace

Outcome QueueCopies::apply(const MoveStep& step, SessionId session, MessageId next,
                           Effects& effects) {
  if (step.action == MoveAction::read_clock) return {OutcomeCode::ok, state_.now.value};
  if (step.action == MoveAction::start) return start(step, effects);
  if (step.action == MoveAction::copy || step.action == MoveAction::copy_aside)
    return add_page(step, session, next, effects);
  Copy* copy = current(step);
  if (copy == nullptr) return step_rejected;
  if (step.action == MoveAction::discard) {
    discard(step.queue, effects);
    return {};
  }
  if (copy->is_complete) return step_rejected;
  if (step.action == MoveAction::trim) return trim(step, effects);
  if (step.action == MoveAction::add_state) {
    copy->state += step.payload;
    return {};
  }
  copy->is_complete = matches_state(step.queue, *copy);
  return copy->is_complete ? Outcome() : step_rejected;
}

// A step with a higher epoch proves that the switch for which the copy was completed has failed.
// Until then the catalog may have switched the queue, and this copy may be the only one.
QueueCopies::Copy* QueueCopies::current(const MoveStep& step) {
  const auto found = copies_.find(step.queue);
  if (found == copies_.end() || step.epoch < found->second.epoch) return nullptr;
  Copy& copy = found->second;
  if (std::exchange(copy.epoch, step.epoch) != step.epoch) {
    copy.state = std::string();
    copy.is_complete = false;
  }
  return &copy;
}

Outcome QueueCopies::start(const MoveStep& step, Effects& effects) {
  const auto wanted = CopyStart::decode(step.payload);
  if (!wanted || is_copy_id(step.queue)) return step_rejected;
  if (state_.queues.find(step.queue) != nullptr) return {OutcomeCode::in_use, 0};
  if (copies_.contains(step.queue)) {
    const Copy* copy = current(step);
    if (copy == nullptr || copy->is_complete) return step_rejected;
    if (copy->move == wanted->move && !wanted->restarts &&
        std::abs(copy->shift_ms - wanted->shift_ms) <= max_shift_error_ms)
      return {};
    discard(step.queue, effects);
  }
  state_.queues.readmit(step.queue);
  copies_[step.queue] = {.move = wanted->move, .epoch = step.epoch, .shift_ms = wanted->shift_ms};
  for (const QueueId id : {copy_id_of(step.queue), aside_copy_id_of(step.queue)}) {
    auto record = std::make_unique<QueueRecord>();
    record->id = id;
    record->settings = std::make_shared<const Settings>();
    record->sealed = true;
    state_.queues.add(std::move(record));
    state_.queues.mark_changed(id);
  }
  effects.moves.push_back({step.action, step.queue});
  return {OutcomeCode::ok, 1};
}

// A page may repeat messages, because a new leader of the source begins with the first one.
Outcome QueueCopies::add_page(const MoveStep& step, SessionId session, MessageId next,
                              Effects& effects) {
  const auto page = CopiedPage::decode(step.payload);
  if (!page) return step_rejected;
  LargeBodies::Parts parts = state_.bodies.take_upload({session, page->upload});
  std::uint64_t part_bytes = 0;
  for (const BodyPart& part : parts)
    part_bytes += part.size;
  const bool is_aside = step.action == MoveAction::copy_aside;
  const LevelNumber level = is_aside ? LevelNumber() : level_of(page->from);
  Copy* copy = current(step);
  QueueRecord* record =
      state_.queues.find(is_aside ? aside_copy_id_of(step.queue) : copy_id_of(step.queue));
  if (copy == nullptr || copy->is_complete || part_bytes != page->upload_bytes ||
      page->messages.size() > next.slot.value || page->from > record->messages.next(level)) {
    state_.bodies.attach_parts(next, std::move(parts), 0, effects);
    return step_rejected;
  }

  MessageId id{next.entry,
               Slot(next.slot.value - static_cast<Slot::integer_type>(page->messages.size()))};
  bool is_new = false;
  for (std::size_t i = 0; i < page->messages.size(); ++i) {
    Message message = page->messages[i];
    is_new =
        is_aside ? !copy->aside.find(message.id) : message.ordinal >= record->messages.next(level);
    if (is_new) {
      if (is_aside)
        copy->aside.add(message.id, id);
      else
        record->messages.at(level).next = message.ordinal;
      message.id = id;
      message.deadline = shift_stamp(message.deadline, copy->shift_ms);
      record->messages.append(level, message, page->keys[i]);
      state_.bodies.add_message(id, 1);
    }
    ++id.slot;
  }
  if (!parts.empty())
    state_.bodies.attach_parts({next.entry, next.slot.previous()}, std::move(parts), is_new ? 1 : 0,
                               effects);
  state_.queues.mark_changed(record->id);
  return {OutcomeCode::ok, record->messages.next(level).value};
}

Outcome QueueCopies::trim(const MoveStep& step, Effects& effects) {
  const auto live = LiveRuns::decode(step.payload);
  if (!live) return step_rejected;
  QueueRecord& record = *state_.queues.find(copy_id_of(step.queue));
  Ordinal from;
  for (const LiveRuns::Run& run : live->runs) {
    erase_copied(record, std::max(from, first_of(level_of(run.first))), run.first, state_.bodies,
                 effects);
    from = run.first.next(run.count);
  }
  state_.queues.mark_changed(record.id);
  return {};
}

// After a trim the copy has no message that the source lacks, so equal counts mean equal lists.
bool QueueCopies::matches_state(QueueId queue, const Copy& copy) const {
  const auto state = MovedState::decode(copy.state);
  if (!state) return false;
  // The encoding of a record depends on which of its levels have messages.
  const MessageLevels& copied = state_.queues.find(copy_id_of(queue))->messages;
  LevelLists oldest;
  copied.for_each_level([&oldest](LevelNumber number, const Level& level) {
    MessageList& list = oldest[number];
    if (const auto message = level.messages.first()) list.append(*message);
  });
  QueueRecord record;
  ByteReader in(state->record);
  if (!record.decode(in, std::move(oldest)) || !in.at_end() || record.id != queue ||
      record.sealed || record.stream)
    return false;
  bool matches = copied.size() == state->messages;
  copied.for_each_level([&](LevelNumber number, const Level& level) {
    matches &= level.next <= record.messages.next(number);
  });
  const auto check = [&](MessageId id, std::uint32_t) {
    matches &= copy.aside.find(id).has_value();
  };
  for_each_aside(record, check);
  for (const auto& [id, key] : *record.aside_keys)
    check(id, 0);
  for (const auto& [id, key] : record.message_keys->delayed())
    check(id, 0);
  for (const DeadLetter& letter : state->letters)
    check(letter.message, letter.size);
  for (const MovedState::Annotated& one : state->annotated)
    if (one.ordinal)
      matches &= copied.find(*one.ordinal).has_value();
    else
      check(one.message, 0);
  return matches;
}

bool QueueCopies::install(QueueId queue, Effects& effects) {
  const auto found = copies_.find(queue);
  if (found == copies_.end() || !found->second.is_complete) return false;
  const IdMap& aside = found->second.aside;
  MovedState state = MovedState::decode(found->second.state).value();

  // The messages of the lists keep their references.
  LevelLists lists;
  MessageLevels& copied = state_.queues.find(copy_id_of(queue))->messages;
  copied.for_each_level(
      [&lists](LevelNumber number, Level& level) { lists[number] = std::move(level.messages); });
  copied = MessageLevels();
  auto decoded = std::make_unique<QueueRecord>();
  ByteReader in(state.record);
  CHECK(decoded->decode(in, std::move(lists)), "queue {}: its copy was complete", queue);
  translate_record(*decoded, state, aside, state_.now);
  QueueRecord& record = state_.queues.add(std::move(decoded));

  for_each_aside(record, [this](MessageId id, std::uint32_t) { state_.bodies.add_reference(id); });
  for (DeadLetter letter : state.letters) {
    letter.message = aside.find(letter.message).value();
    letter.died = shift_stamp(letter.died, state.shift_ms);
    state_.bodies.add_reference(letter.message);
    state_.dead_letters.add(queue, state.route, letter);
  }
  if (!state.letters.empty()) effects.dead_letters.push_back(queue);
  for (MovedState::Annotated& one : state.annotated) {
    const MessageId id =
        one.ordinal ? record.messages.find(*one.ordinal)->id : aside.find(one.message).value();
    state_.annotations.put(queue, id, std::move(one.annotations));
  }
  state_.schedule.restore(record);
  state_.holdings.restore(record);
  state_.moves.on_arrived(queue, std::move(state.sessions), state.seniority_base);
  // An older catalog has the queue in another group, so a leader could remove it from this one.
  state_.queues.require_catalog(found->second.epoch);
  state_.queues.mark_changed(queue);
  discard(queue, effects);
  effects.arrived.push_back(queue);
  return true;
}

void QueueCopies::discard(QueueId queue, Effects& effects) {
  for (const QueueId id : {copy_id_of(queue), aside_copy_id_of(queue)}) {
    state_.queues.find(id)->messages.for_each([&](const Message& message) {
      state_.bodies.release(message.id, effects);
      return true;
    });
    state_.queues.erase(id);
    state_.queues.mark_changed(id);
    effects.discarded_copies.push_back(id);
  }
  copies_.erase(queue);
  effects.moves.push_back({MoveAction::discard, queue});
}

void QueueCopies::encode(ByteWriter& out) const {
  out.varint(copies_.size());
  for (const auto& [queue, copy] : copies_) {
    out.varint(queue.value);
    out.varint(copy.move.value);
    out.varint(copy.epoch.value);
    out.zigzag(copy.shift_ms);
    copy.aside.encode(out);
    out.string(copy.state);
    out.boolean(copy.is_complete);
  }
}

bool QueueCopies::decode(ByteReader& in) {
  const std::uint64_t count = in.varint();
  for (std::uint64_t i = 0; i < count && in.ok(); ++i) {
    const auto [at, is_new] = copies_.try_emplace(QueueId(in.varint()));
    Copy& copy = at->second;
    copy.move = CatalogIndex(in.varint());
    copy.epoch = CatalogIndex(in.varint());
    copy.shift_ms = in.zigzag();
    if (!is_new || !copy.aside.decode(in)) return false;
    copy.state = in.string();
    copy.is_complete = in.boolean();
  }
  return in.ok();
}

}  // namespace warren::queue
