#include "broker/queue_group/session/session_commands.h"

#include <algorithm>
#include <iterator>
#include <utility>

#include "broker/queue_group/codec/command_codec.h"
#include "broker/queue_group/codec/outcome_codec.h"
#include "broker/queue_group/session/held_commands.h"

namespace warren::queue_group {

namespace {

using Phase = session::ClientStream::Phase;

// Each enqueue counts as this many bytes, so that a wide fanout also fills batches and windows.
constexpr std::size_t bytes_per_target = 128;
// The capacity, in commands, that is kept between batches.
constexpr std::size_t kept_commands = 1024;
// While floods are favoured, this many bytes may wait this long: enough to gather a full batch
// while others commit. Small messages are excluded by their number, because they fill a commit
// anyway, and acks would wait behind them.
constexpr std::uint64_t flood_window_bytes = 3u << 20, flood_window_commands = 1024;
constexpr Milliseconds flood_patience{100};
// Held commands are sent in rounds, each of which takes at least this fraction of those that are
// left. A round moves the rest to the front, so rounds of a fixed size would take quadratic time.
constexpr std::size_t held_round_divisor = 16;

LightPublishers* light_publishers_of(const SessionConfig& config) {
  return config.publish_room ? config.publish_room->light_publishers.get() : nullptr;
}

// Replaces each checkout with the one that the leader knows. Messages that are no longer held are
// left out of a requeue. Otherwise the leader gets them, and counts them as ignored.
void translate(queue::Settle& settle, Holdings& holdings) {
  auto kept = settle.messages.begin();
  for (const queue::Held& one : settle.messages)
    if (const auto known = holdings.take(settle.queue, one))
      *kept++ = *known;
    else if (!goes_back(settle.kind))
      *kept++ = {one.message, queue::lost_checkout};
  settle.messages.erase(kept, settle.messages.end());
}

// Empty if the batch is undecodable, in which case its host applies none of it either.
std::vector<queue::ClientCommand> commands_in_own_batch(const Bytes& payload, std::size_t count) {
  Result<DecodedBatch> batch = decode_batch(payload);
  if (!batch || batch->commands.size() != count) return {};
  return std::move(batch->commands);
}

// True if the command concerns no upload and no transaction.
bool is_ordinary(const queue::ClientCommand& command) {
  const auto* publish = std::get_if<queue::Publish>(&command);
  return publish != nullptr ? !publish->upload : std::holds_alternative<queue::Settle>(command);
}

}  // namespace

SessionCommands::SessionCommands(const SessionConfig& config, session::ClientStream& stream,
                                 Notifications& notifications, bool has_host)
    : config_(config),
      stream_(stream),
      notifications_(notifications),
      host_(has_host ? Host::reachable : Host::none) {}

SessionCommands::~SessionCommands() {
  bytes_ = 0;
  share_room();
  set_held_bytes(0);
}

// Commands for an unreachable host must not use up the room of commands for other groups.
void SessionCommands::share_room() {
  const std::uint64_t share = host_ == Host::unreachable ? 0 : bytes_;
  if (config_.publish_room) config_.publish_room->bytes += share - std::exchange(shared_, share);
}

// Without a leader nothing progresses, so the age of batches is ignored and only the byte limits
// apply.
bool SessionCommands::writable(BootTime now) const {
  // No message may be dropped to make room before its queue is marked.
  if (host_ == Host::unreachable) return held_.is_recorded() || held_bytes_ <= held_limit();
  if (bytes_ < config_.undecided_floor) return true;
  if (bytes_ >= config_.undecided_bytes) return false;
  const PublishRoom* room = config_.publish_room.get();
  if (room != nullptr && room->bytes >= room->limit) return false;
  if (stream_.phase() != Phase::flowing) return true;
  if (delays_light_publishers(now)) return false;
  const auto oldest = undecided_.oldest_batch_made();
  if (!oldest || now - *oldest < patience()) return true;
  return bytes_ < flood_window_bytes && now - *oldest < flood_patience && favours_floods(now);
}

// Few large commits take much less CPU than many small ones, but would delay light publishers.
bool SessionCommands::favours_floods(BootTime now) const {
  const LightPublishers* light = light_publishers_of(config_);
  return host_ == Host::none && submitted_ - decided_ < flood_window_commands && light != nullptr &&
         !light->are_active(now);
}

// While the bytes of a full batch are in flight, further publishes wait until they fill another.
// Any other command ends the wait, because an ack gives its consumer credit.
bool SessionCommands::gathers_publishes(BootTime now) const {
  if (bytes_ < config_.batch_bytes || !favours_floods(now)) return false;
  std::uint64_t gathered = 0;
  for (std::size_t i = 0; i < unsent_.size(); ++i) {
    if (!std::holds_alternative<queue::Publish>(unsent_[i])) return false;
    gathered += undecided_.unsent(i).bytes;
  }
  return gathered < config_.batch_bytes && bytes_ - gathered >= config_.batch_bytes;
}

// With a distant quorum, a small window would slow the flood down without saving anyone much time.
bool SessionCommands::delays_light_publishers(BootTime now) const {
  return bytes_ >= config_.mixed_undecided_bytes && mix_.has_light_beside_flood(now) &&
         undecided_.quickest_commit().value_or(config_.patience) < config_.patience;
}

// A short patience keeps other clients' messages from waiting behind a flood. It must exceed the
// time of a commit, or a distant quorum would get only `undecided_floor` bytes per round trip.
BootTime SessionCommands::patience() const {
  const BootTime quickest = undecided_.quickest_commit().value_or(config_.patience);
  return std::min<BootTime>(std::max<BootTime>(2 * quickest, config_.least_patience),
                            config_.patience);
}

UndecidedCommand SessionCommands::waiting_for(const queue::ClientCommand& command,
                                              BootTime now) const {
  UndecidedCommand waiting;
  waiting.origin = std::visit([](const auto& c) { return c.origin; }, command);
  std::size_t bytes = 64;
  if (const auto* p = std::get_if<queue::Publish>(&command)) {
    bytes +=
        p->content.size() + bytes_per_target * (std::max<std::size_t>(p->queues.size(), 1) - 1);
    waiting.is_commit = p->preparation.only_commits();
    waiting.needs_queue = waiting.awaits_host = p->needs_queue;
    // No client waits for a dead letter's confirm, and it is resent unless its outcome is known.
    waiting.is_content = !p->content.dead_letter;
    if (waiting.is_content) waiting.deadline = now + config_.publish_timeout;
  } else if (const auto* part = std::get_if<queue::Part>(&command)) {
    waiting.is_content = !part->octets.dead_letter;
    bytes += part->octets.size();
  } else if (const auto* s = std::get_if<queue::Settle>(&command)) {
    waiting.told = waiting.origin.tag == 0;
    bytes += 16 * s->messages.size() + s->annotations.size();
  } else if (const auto* for_part = std::get_if<queue::PartCommand>(&command)) {
    bytes += for_part->payload.size();
  }
  waiting.bytes = static_cast<std::uint32_t>(bytes);
  return waiting;
}

// The uploaded parts of an ended session are lost, and a batch that references one would be applied
// without that message. Commands that go together are therefore refused together. A local group
// refuses such a publish itself.
void SessionCommands::submit(std::vector<queue::ClientCommand> commands, Together together,
                             BootTime now) {
  if (mix_.on_submit(commands, now))
    if (LightPublishers* light = light_publishers_of(config_)) light->on_publish(now);
  if (together == Together::no && unsent_.empty() && host_ != Host::unreachable && !has_ended() &&
      held_.lost().empty() && std::ranges::all_of(commands, is_ordinary))
    return adopt(std::move(commands), now);
  const bool is_refused =
      has_ended() ||
      (together == Together::yes && host_ == Host::none &&
       std::ranges::any_of(commands, [this](const auto& one) { return lacks_upload(one); }));
  const std::size_t first = unsent_.size();
  for (queue::ClientCommand& command : commands) {
    UndecidedCommand waiting = waiting_for(command, now);
    waiting.with_next = together == Together::yes && &command != &commands.back();
    if (!is_refused)
      take(std::move(command), waiting, now);
    else
      answer(waiting, unknown_outcome(waiting));
  }
  if (!held_.lost().empty()) submitted_ -= drop_lost(first);
  if (host_ != Host::none) track_transactions(first);
  if (host_ == Host::unreachable) {
    hold_unsent(first);
    answer_held(std::span(undecided_.edit_unsent()).subspan(first));
  }
  share_room();
}

bool SessionCommands::lacks_upload(const queue::ClientCommand& command) const {
  const auto* publish = std::get_if<queue::Publish>(&command);
  return publish != nullptr && publish->upload && !uploads_.contains(publish->upload);
}

void SessionCommands::take(queue::ClientCommand&& command, const UndecidedCommand& waiting,
                           BootTime now) {
  if (const auto* part = std::get_if<queue::Part>(&command))
    uploads_.insert(part->upload);
  else if (const auto* hold = std::get_if<queue::Hold>(&command))
    uploads_.insert(hold->name);
  else if (const auto* drop = std::get_if<queue::DropUpload>(&command))
    uploads_.erase(drop->upload);
  else if (const auto* p = std::get_if<queue::Publish>(&command); p != nullptr && p->upload)
    uploads_.erase(p->upload);
  add(std::move(command), waiting, now);
}

void SessionCommands::count(const UndecidedCommand& waiting, BootTime now) {
  if (empty()) watch_.on_host_activity(now);
  ++submitted_;
  bytes_ += waiting.bytes;
  undecided_.add(waiting);
}

void SessionCommands::add(queue::ClientCommand&& command, const UndecidedCommand& waiting,
                          BootTime now) {
  count(waiting, now);
  unsent_.push_back(std::move(command));
}

// Takes the whole list, because moving each command costs more than encoding it.
void SessionCommands::adopt(std::vector<queue::ClientCommand> commands, BootTime now) {
  for (const queue::ClientCommand& command : commands)
    count(waiting_for(command, now), now);
  unsent_ = std::move(commands);
  share_room();
}

void SessionCommands::submit_silently(queue::ClientCommand command, BootTime now) {
  if (has_ended()) return;
  UndecidedCommand waiting = waiting_for(command, now);
  waiting.told = true;
  add(std::move(command), waiting, now);
}

void SessionCommands::drop_uploads(std::uint64_t key, BootTime now) {
  for (auto at = uploads_.lower_bound(queue::upload_of(key, 0));
       at != uploads_.end() && queue::channel_of(*at) == key; at = uploads_.erase(at))
    submit_silently(queue::DropUpload{{}, *at}, now);
}

// Batches are made only once the session is attached, because until then the messages of a waiting
// settle are still claimed. A settle sent after its own claim would refer to a checkout that the
// leader has just replaced, and would be refused.
void SessionCommands::make_batches(CatalogIndex catalog_index, Holdings& holdings, BootTime now) {
  // The commands that were held may be many times more than a group's window.
  const auto is_paced = [this] {
    return held_bytes_ > 0 && stream_.sender().retained_bytes() >= config_.undecided_bytes;
  };
  if (stream_.phase() != Phase::flowing || unsent_.empty() || stream_.full() || is_paced()) return;
  std::span left(unsent_);
  std::vector<UndecidedCommand> all_waiting = undecided_.take_unsent();
  const std::size_t most_left = left.size() - left.size() / held_round_divisor;
  while (!left.empty() && !stream_.full() && (left.size() > most_left || !is_paced())) {
    const auto waiting = std::span(all_waiting).last(left.size());
    std::size_t count = 0, bytes = 0;
    for (bool together = false; count < left.size() && (bytes < config_.batch_bytes || together);
         ++count) {
      if (count > 0 && !together && borders_large_run(left, count, config_.own_batch_bytes)) break;
      bytes += waiting[count].bytes;
      together = waiting[count].with_next;
      if (auto* settle = std::get_if<queue::Settle>(&left[count])) translate(*settle, holdings);
    }
    const auto commands = left.first(count);
    Bytes batch = compressor_.process(encode_batch(catalog_index, commands), commands);
    const BatchNumber number = stream_.submit(batch);
    undecided_.edit_unsent().assign(waiting.begin(), waiting.begin() + std::ssize(commands));
    undecided_.send(number, count, std::move(batch), now);
    left = left.subspan(count);
  }
  all_waiting.erase(all_waiting.begin(), all_waiting.end() - std::ssize(left));
  undecided_.edit_unsent() = std::move(all_waiting);
  unsent_.erase(unsent_.begin(), unsent_.end() - std::ssize(left));
  if (unsent_.empty() && unsent_.capacity() > kept_commands) unsent_.shrink_to_fit();
}

void SessionCommands::decide(const UndecidedCommand& command, queue::Outcome outcome) {
  ++decided_;
  bytes_ -= command.bytes;
  if (command.held_bytes > 0) set_held_bytes(held_bytes_ - command.held_bytes);
  answer(command, outcome);
}

// For other publishes, `queue_gone` counts as a confirm.
void SessionCommands::answer(const UndecidedCommand& command, queue::Outcome outcome) {
  if (command.needs_queue && outcome.code == queue::OutcomeCode::queue_gone)
    outcome = {queue::OutcomeCode::session_ended, 0};
  if (!command.told) notifications_.add({command.origin, outcome});
}

queue::Outcome SessionCommands::unknown_outcome(const UndecidedCommand& command) const {
  if (host_ == Host::gone) return command.outcome_without_host();
  return {queue::OutcomeCode::session_ended, 0};
}

void SessionCommands::on_decided(const session::Decided& decided, BootTime now) {
  const Bytes payload = held_bytes_ > 0 ? undecided_.oldest_payload() : Bytes();
  const std::vector<UndecidedCommand> commands = undecided_.take_batch(decided.number, now);
  // The bytes are absent if the session ended first, and undecodable if the state machine could not
  // decode the batch.
  std::vector<queue::Outcome> outcomes;
  if (decided.octets)
    if (auto known = decode_outcomes(*decided.octets, commands.size()))
      outcomes = std::move(*known);
  for (std::size_t i = outcomes.size(); i < commands.size(); ++i)
    outcomes.push_back(unknown_outcome(commands[i]));
  if (decided.octets && held_bytes_ > 0 &&
      std::ranges::any_of(commands, &UndecidedCommand::is_held))
    report_refusals(commands_in_own_batch(payload, commands.size()), commands, outcomes, held_);
  for (std::size_t i = 0; i < commands.size(); ++i)
    decide(commands[i], outcomes[i]);
  prepares_.on_decided(decided_);
  share_room();
}

void SessionCommands::on_host_activity(BootTime now) {
  if (stream_.phase() == Phase::flowing) watch_.on_host_activity(now);
}

void SessionCommands::on_ended() {
  for (const UndecidedCommand& waiting : undecided_.take_unsent())
    decide(waiting, unknown_outcome(waiting));
  unsent_.clear();
  uploads_.clear();
  share_room();
}

// A command that times out stays queued: it may still be committed, and nothing may overtake it.
void SessionCommands::tick(BootTime now) {
  if (host_ == Host::reachable || host_ == Host::unreachable) watch_host(now);
  for (const queue::CommandOutcome& outcome : undecided_.take_due(now))
    notifications_.add(outcome);
}

void SessionCommands::watch_host(BootTime now) {
  const bool was_lost = host_ == Host::unreachable;
  const bool lost = watch_.is_lost(was_lost, stream_.phase(), config_, now) && !empty();
  host_ = lost ? Host::unreachable : Host::reachable;
  if (lost && !was_lost) hold_all();
  if (lost) held_through_ = submitted_;
  if (lost && (std::exchange(answered_marks_, held_.recorded()) != held_.recorded() || !was_lost)) {
    undecided_.for_each_batch([this](const Bytes&, auto& commands) { answer_held(commands); });
    answer_held(undecided_.edit_unsent());
  }
  // A quarter of the limit is freed as well, because choosing the queues reads all commands.
  if (lost && held_.is_recorded() && held_bytes_ > held_limit()) {
    const std::uint64_t needed = held_bytes_ - std::min(held_bytes_, held_limit() / 4 * 3);
    for (const QueueId queue : choose_queues_to_lose(unsent_, undecided_.edit_unsent(), needed))
      held_.lose(queue, HeldQueues::Cause::overflow);
    decided_ += drop_lost(0);
  }
  share_room();
}

void SessionCommands::track_transactions(std::size_t first) {
  using Action = queue::TransactionAction;
  std::size_t begun = first;
  for (std::size_t i = first; i < unsent_.size(); ++i) {
    const auto* step = std::get_if<queue::TransactionStep>(&unsent_[i]);
    if (step == nullptr) continue;
    if (step->action == Action::begin) begun = i;
    if (step->action == Action::commit || step->action == Action::abort)
      prepares_.end_after(step->id, submitted_);
    if (step->action != Action::prepare) continue;
    OpenPrepares::Prepare prepare{.skips_unreachable = step->skips_unreachable};
    for (std::size_t item = begun; item < i && prepare.skips_unreachable; ++item)
      std::ranges::copy(targets_of(unsent_[item]), std::back_inserter(prepare.queues));
    prepares_.add(step->id, std::move(prepare));
  }
}

// The commands of a batch wait for the same marks, because the answer to any publish of a
// transaction lets its coordinator continue.
void SessionCommands::hold_all() {
  undecided_.for_each_batch([this](const Bytes& payload, std::vector<UndecidedCommand>& waiting) {
    const auto commands = commands_in_own_batch(payload, waiting.size());
    for (std::size_t i = 0; i < commands.size(); ++i)
      hold(commands[i], waiting[i]);
    await_rejecting_queues(commands, waiting, rejecting_);
    for (UndecidedCommand& one : waiting) {
      one.needs_marks = static_cast<std::uint32_t>(held_.queues().size());
      one.is_content &= !commands.empty();
    }
  });
  hold_unsent(0);
}

void SessionCommands::hold_unsent(std::size_t first) {
  const auto waiting = std::span(undecided_.edit_unsent()).subspan(first);
  for (std::size_t i = 0; i < waiting.size(); ++i) {
    queue::ClientCommand& command = unsent_[first + i];
    if (waiting[i].held_bytes == 0) detach_content(command);
    if (auto* publish = std::get_if<queue::Publish>(&command))
      publish->names_refusers |= publish->queues.size() > 1;
    hold(command, waiting[i]);
  }
  await_rejecting_queues(std::span(unsent_).subspan(first), waiting, rejecting_);
  for (UndecidedCommand& one : waiting)
    one.needs_marks = static_cast<std::uint32_t>(held_.queues().size());
  held_through_ = submitted_;
}

void SessionCommands::hold(const queue::ClientCommand& command, UndecidedCommand& waiting) {
  // No queue may be deleted to make room for dead letters, which their source limits.
  const bool has_body = std::holds_alternative<queue::Publish>(command) ||
                        std::holds_alternative<queue::Part>(command);
  if (has_body && !waiting.is_content) return;
  if (waiting.held_bytes == 0) {
    waiting.held_bytes = held_size_of(command);
    set_held_bytes(held_bytes_ + waiting.held_bytes);
  }
  if (waiting.is_content) held_.add(targets_of(command));
  const auto* step = std::get_if<queue::TransactionStep>(&command);
  OpenPrepares::Prepare* prepare = step == nullptr ? nullptr : prepares_.find(step->id);
  if (prepare == nullptr) return;
  prepare->is_held |= step->action == queue::TransactionAction::prepare;
  // The primary will forget its decision, and only this step can then tell the host about it.
  if (step->action == queue::TransactionAction::commit && prepare->skips_unreachable) {
    held_.add(prepare->queues);
    waiting.is_content = true;
  }
}

// Only a queue that has a prepared message can confirm its commit.
void SessionCommands::answer_held(std::span<UndecidedCommand> commands) {
  for (UndecidedCommand& one : commands) {
    if (!one.is_content || one.told || one.needs_marks > held_.recorded()) continue;
    if (one.awaits_host) continue;
    one.told = one.is_held = true;
    notifications_.add({one.origin, one.is_commit ? one.outcome_without_host() : held_outcome});
  }
}

std::size_t SessionCommands::drop_lost(std::size_t first) {
  const std::size_t before = unsent_.size();
  const Dropped dropped = drop_commands_for(held_.lost(), unsent_, undecided_.edit_unsent(), first);
  undecided_.on_unsent_removed(first);
  for (const auto& [command, outcome] : dropped.commands) {
    bytes_ -= command.bytes;
    if (command.held_bytes > 0) set_held_bytes(held_bytes_ - command.held_bytes);
    answer(command, outcome);
  }
  for (const queue::TransactionId& id : dropped.transactions)
    prepares_.erase(id);
  return before - unsent_.size();
}

void SessionCommands::set_held_bytes(std::uint64_t bytes) {
  const std::uint64_t before = std::exchange(held_bytes_, bytes);
  config_.held_room->bytes += bytes - before;
  if (before == 0 && bytes > 0) ++config_.held_room->sessions;
  if (before > 0 && bytes == 0) --config_.held_room->sessions;
}

// A session may use what the others leave, and can always claim an equal share.
std::uint64_t SessionCommands::held_limit() const {
  const std::uint64_t limit = config_.held_bytes, others = config_.held_room->bytes - held_bytes_;
  return std::max(limit - std::min(limit, others),
                  limit / std::max<std::uint64_t>(config_.held_room->sessions, 1));
}

bool SessionCommands::has_delivered_held() const {
  return host_ != Host::unreachable && decided_ >= held_through_ && !prepares_.has_held();
}

}  // namespace warren::queue_group
