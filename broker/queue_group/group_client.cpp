#include "broker/queue_group/group_client.h"

#include <algorithm>
#include <iterator>
#include <utility>

#include "broker/queue_group/command_codec.h"
#include "broker/queue_group/outcome_codec.h"

namespace warren::replica {

using session::ClientStream;

GroupClient::GroupClient(SessionId session, GroupClientConfig config, GroupClientSink& sink,
                         Incarnation host)
    : session_(session),
      config_(config),
      sink_(sink),
      stream_(
          session, config.stream,
          [this] {
            forget_claimed();
            return claims();
          },
          host),
      has_host_(host != Incarnation()) {}

GroupClient::~GroupClient() {
  count(-static_cast<std::int64_t>(undecided_bytes_));
}

void GroupClient::count(std::int64_t bytes) {
  undecided_bytes_ += static_cast<std::uint64_t>(bytes);
  if (config_.publish_room && !suspended_)
    config_.publish_room->bytes += static_cast<std::uint64_t>(bytes);
}

// Without a leader nothing moves, so time says nothing: the bounds of octets alone hold.
bool GroupClient::writable() const {
  if (suspended_ || undecided_bytes_ < config_.undecided_floor) return true;
  if (undecided_bytes_ >= config_.undecided_bytes) return false;
  const PublishRoom* room = config_.publish_room.get();
  if (room != nullptr && room->bytes >= room->limit) return false;
  const auto oldest = undecided_.oldest_batch_made();
  return stream_.phase() != ClientStream::Phase::flowing || !oldest ||
         now_ - *oldest < config_.patience;
}

void GroupClient::set_catalog_index(CatalogIndex index) {
  catalog_index_ = std::max(catalog_index_, index);
}

UndecidedCommand GroupClient::waiting_for(const queue::ClientCommand& command, BootTime now) const {
  UndecidedCommand waiting;
  waiting.origin = std::visit([](const auto& c) { return c.origin; }, command);
  waiting.bytes = 64;
  if (const auto* p = std::get_if<queue::Publish>(&command)) {
    waiting.bytes += static_cast<std::uint32_t>(p->content.size());
    waiting.is_commit = p->preparation.step == queue::PrepareStep::commit;
    // Nobody waits for a dead letter's confirm, and it is sent again unless its fate is known.
    waiting.is_content = !p->content.dead_letter;
    if (waiting.is_content) waiting.deadline = now + config_.publish_timeout;
  } else if (const auto* part = std::get_if<queue::Part>(&command)) {
    waiting.is_content = true;
    waiting.bytes += static_cast<std::uint32_t>(part->octets.size());
  } else if (const auto* s = std::get_if<queue::Settle>(&command)) {
    waiting.bytes += static_cast<std::uint32_t>(16 * s->messages.size());
  }
  return waiting;
}

void GroupClient::submit(std::vector<queue::ClientCommand> commands, BootTime now) {
  for (queue::ClientCommand& command : commands) {
    const UndecidedCommand waiting = waiting_for(command, now);
    const Fate fate = has_host_ ? fate_of(command) : Fate::submitted;
    take(std::move(command), waiting, fate);
  }
  note_full();
}

// The parts of a session that ended are gone: a batch that names one would be applied without that
// message. It is refused as a whole. And a host that is out of reach gets all of it or nothing.
void GroupClient::submit_whole(std::vector<queue::ClientCommand> commands, BootTime now) {
  Fate fate = Fate::submitted;
  for (const queue::ClientCommand& command : commands)
    fate = std::max(fate, fate_of(command));
  for (std::size_t i = 0; i < commands.size(); ++i) {
    UndecidedCommand waiting = waiting_for(commands[i], now);
#ifndef WARREN_MUTATION_SPLIT_TRANSACTION
    waiting.with_next = i + 1 < commands.size();
#endif
    take(std::move(commands[i]), waiting, fate);
  }
  note_full();
}

// The owner asks writable() now, and outcomes may come before the next turn: whoever was told
// that it is full must be told that it is not.
void GroupClient::note_full() {
  if (!writable()) was_full_ = true;
}

void GroupClient::take(queue::ClientCommand command, UndecidedCommand waiting, Fate fate) {
  if (ended_ || fate == Fate::refused) {
    outcomes_.push_back(unknown_outcome(waiting));
    return;
  }
  if (waiting.is_content && (suspended_ || fate == Fate::dropped)) {
    outcomes_.push_back(waiting.outcome_without_host());
    waiting.told = true;
    if (fate == Fate::dropped) return drop(command);
  }
  if (const auto* part = std::get_if<queue::Part>(&command))
    uploads_.emplace(part->upload, true);
  else if (const auto* hold = std::get_if<queue::Hold>(&command))
    uploads_.emplace(hold->name, true);
  else if (const auto* drop = std::get_if<queue::DropUpload>(&command))
    uploads_.erase(drop->upload);
  else if (const auto* p = std::get_if<queue::Publish>(&command); p != nullptr && p->upload)
    uploads_.erase(p->upload);
  add(std::move(command), waiting);
}

void GroupClient::add(queue::ClientCommand command, const UndecidedCommand& waiting) {
  if (submitted_ == decided_) silent_since_ = now_;
  ++submitted_;
  count(waiting.bytes);
  undecided_.add(waiting);
  unsent_.push_back(std::move(command));
}

// What is held for a host that is out of reach goes there once it is back. The rest its queues have
// lost, as they will all they have if it is dead; and a large body of which they lost a part.
GroupClient::Fate GroupClient::fate_of(const queue::ClientCommand& command) const {
  const auto* part = std::get_if<queue::Part>(&command);
  const auto* publish = std::get_if<queue::Publish>(&command);
  if (part == nullptr && publish == nullptr) return Fate::submitted;
  const auto upload = uploads_.find(part != nullptr ? part->upload : publish->upload);
  const bool is_new = upload == uploads_.end();
  const bool has_parts = is_new ? part != nullptr || !publish->upload : upload->second;
  const bool full = suspended_ && undecided_bytes_ >= config_.undecided_floor;
  if (has_host_) return full || !has_parts ? Fate::dropped : Fate::submitted;
  return has_parts ? Fate::submitted : Fate::refused;
}

void GroupClient::drop(const queue::ClientCommand& command) {
  const auto* part = std::get_if<queue::Part>(&command);
  const queue::UploadId upload = part ? part->upload : std::get<queue::Publish>(command).upload;
  if (!upload) return;
  const auto [at, is_new] = uploads_.emplace(upload, false);
  const bool has_parts = std::exchange(at->second, false);
  if (part == nullptr) uploads_.erase(at);
  if (has_parts) submit_silently(queue::DropUpload{{}, upload});
}

void GroupClient::settle_silently(QueueId queue, queue::SettleKind kind,
                                  std::vector<queue::Held> held) {
  submit_silently(queue::Settle{{}, queue, kind, std::move(held)});
}

// The client's own: nobody waits for the outcome.
void GroupClient::submit_silently(queue::ClientCommand command) {
  if (ended_) return;
  UndecidedCommand waiting = waiting_for(command, now_);
  waiting.told = true;
  add(std::move(command), waiting);
}

// Only once attached: until then what waits grows into one large batch, and what it settles is
// still claimed. A settle that followed its own claim would name a checkout that the leader has
// just replaced, and be refused.
void GroupClient::make_batches() {
  if (stream_.phase() != ClientStream::Phase::flowing) return;
  while (!unsent_.empty() && !stream_.full())
    make_batch();
}

void GroupClient::make_batch() {
  std::size_t count = 0, bytes = 0;
  bool together = false;
  for (; count < unsent_.size() && (bytes < config_.batch_bytes || together); ++count) {
    bytes += undecided_.unsent(count).bytes;
    together = undecided_.unsent(count).with_next;
    if (auto* settle = std::get_if<queue::Settle>(&unsent_[count])) translate(*settle);
  }
  const BatchNumber number =
      stream_.submit(encode_batch(catalog_index_, std::span(unsent_.data(), count)));
  undecided_.send(number, count, now_);
  unsent_.erase(unsent_.begin(), unsent_.begin() + static_cast<std::ptrdiff_t>(count));
}

// From what the channel knows to what the leader knows; refused holdings fall out.
void GroupClient::translate(queue::Settle& settle) {
  std::vector<queue::Held> held;
  held.reserve(settle.messages.size());
  for (const queue::Held& one : settle.messages)
    if (auto now = holdings_.take(settle.queue, one)) held.push_back(*now);
  settle.messages = std::move(held);
}

void GroupClient::connect(BootTime now) {
  drain();
  now_ = now;
  stream_.connect(now);
}

void GroupClient::disconnect(NodeId hint) {
  stream_.disconnect(hint);
  drain();
}

// Drained at once: what was delivered must be among the claims of the next attach.
void GroupClient::on_message(session::ToClient message, BootTime now) {
  now_ = now;
  stream_.on_message(std::move(message), now);
  if (stream_.phase() == ClientStream::Phase::flowing) silent_since_ = now;
  drain();
}

void GroupClient::drain() {
  session::ClientReady ready = stream_.take_ready();
  for (session::ToHost& message : ready.messages)
    to_tell_.push_back([this, m = std::move(message)]() mutable { sink_.send(std::move(m)); });
  for (session::Happening& happening : ready.happenings)
    std::visit([this](auto& h) { handle(std::move(h)); }, happening);
}

void GroupClient::decide(const UndecidedCommand& command, queue::Outcome outcome) {
  ++decided_;
  count(-static_cast<std::int64_t>(command.bytes));
  if (!command.told) outcomes_.push_back({command.origin, outcome});
}

void GroupClient::handle(session::Decided decided) {
  const std::vector<UndecidedCommand> commands = undecided_.take_batch(decided.number);
  // No octets: the session ended first. Unreadable ones: the batch was, for the machine.
  std::vector<queue::Outcome> outcomes;
  if (decided.octets)
    if (auto known = decode_outcomes(*decided.octets, commands.size()))
      outcomes = std::move(*known);
  for (std::size_t i = 0; i < commands.size(); ++i)
    decide(commands[i], outcomes.empty() ? unknown_outcome(commands[i]).outcome : outcomes[i]);
}

void GroupClient::handle(session::Attached attached) {
  auto reply = decode_claim_reply(attached.payload);
  if (!reply) return stream_.disconnect(NodeId());
  holdings_.renew(reply->renewed);
  for (Holdings::Refused& refused : holdings_.refuse(reply->refused))
    to_tell_.push_back([this, r = std::move(refused)]() mutable {
      sink_.on_holdings_refused(r.channel, r.queue, std::move(r.held));
    });
  for (ConsumerNumber number : reply->cancelled)
    consumer_gone(number);
  for (const auto& [number, seniority] : reply->late)
    if (auto at = consumers_.find(number); at != consumers_.end())
      at->second.consumer.seniority = seniority;
}

void GroupClient::handle(session::SeekLeader seek) {
  to_tell_.push_back([this, hint = seek.hint] { sink_.seek_leader(hint); });
}

void GroupClient::handle(session::SessionEnded) {
  ended_ = true;
  for (const UndecidedCommand& waiting : undecided_.take_unsent())
    decide(waiting, unknown_outcome(waiting).outcome);
  unsent_.clear();
  holdings_ = Holdings();
  uploads_.clear();
  for (const auto& [number, consuming] : consumers_)
    if (!consuming.cancelled)
      to_tell_.push_back([this, channel = consuming.consumer.channel, number] {
        sink_.on_consumer_cancelled(channel, number);
      });
  consumers_.clear();
  leaving_.clear();
  fail_requests();
  to_tell_.push_back([this] { sink_.on_session_ended(); });
}

void GroupClient::abandon(bool host_is_gone) {
  host_is_gone_ = host_is_gone;
  stream_.abandon();
}

CommandOutcome GroupClient::unknown_outcome(const UndecidedCommand& command) const {
  if (host_is_gone_) return command.outcome_without_host();
  return {command.origin, {queue::OutcomeCode::session_ended, 0}};
}

void GroupClient::answer(std::vector<CommandOutcome> outcomes) {
  outcomes_.insert(outcomes_.end(), outcomes.begin(), outcomes.end());
}

// Publishers do not wait for a host that is out of reach, nor does what it is owed take the place
// of what goes elsewhere. Until it answers again: a mere path may lead to one that still hangs.
void GroupClient::watch_host(BootTime now) {
  // It is new, or this node hung: what the host has said meanwhile is still to be read.
  if (now - std::exchange(turned_, now) >= config_.without_path) silent_since_ = now;
  const ClientStream::Phase phase = stream_.phase();
  if (phase != ClientStream::Phase::disconnected) without_path_ = now;
  const bool lost = now - std::max(without_path_, silent_since_) >= config_.without_path ||
                    now - silent_since_ >= config_.without_word;
  const bool owed = has_host_ && !ended_ && submitted_ != decided_;
  const bool suspended = owed && (lost || (suspended_ && phase != ClientStream::Phase::flowing));
  if (suspended == suspended_) return;
  suspended_ = suspended;
  if (suspended) answer(undecided_.take_content());
  if (PublishRoom* room = config_.publish_room.get())
    room->bytes = suspended ? room->bytes - undecided_bytes_ : room->bytes + undecided_bytes_;
}

void GroupClient::finish_closings(BootTime now) {
  for (auto at = closings_.begin(); at != closings_.end();) {
    Closing& closing = at->second;
    const bool decided = closing.cancels == 0 && decided_ >= closing.after;
    const bool over = ended_ || decided || suspended_ || closing.deadline <= now;
    if (over) to_tell_.push_back(std::move(closing.done));
    at = over ? closings_.erase(at) : std::next(at);
  }
}

void GroupClient::tell() {
  if (!outcomes_.empty())
    to_tell_.push_back([this, outcomes = std::exchange(outcomes_, {})]() mutable {
      sink_.on_outcomes(std::move(outcomes));
    });
  bool full = !writable();
  if (was_full_ && !full) to_tell_.push_back([this] { sink_.on_writable(); });
  was_full_ = full;
  // What the told ones ask for in return is told by the next turn.
  for (auto& tell_one : std::exchange(to_tell_, {}))
    tell_one();
}

void GroupClient::turn(BootTime now) {
  watch_host(now);
  now_ = now;
  stream_.tick(now);
  drain();
  make_batches();
  drain();
  // What timed out stays: it may still be committed, and nothing may overtake it.
  answer(undecided_.take_due(now));
  expire_requests(now);
  finish_closings(now);
  tell();
}

bool GroupClient::has_work() const {
  if (stream_.has_ready() || !to_tell_.empty() || !outcomes_.empty()) return true;
  bool connected = stream_.phase() == ClientStream::Phase::flowing;
  return connected && !unsent_.empty() && !stream_.full();
}

bool GroupClient::idle() const {
  return holdings_.empty() && uploads_.empty() && consumers_.empty() && leaving_.empty() &&
         asked_.empty() && submitted_ == decided_ && closings_.empty() && !has_work();
}

}  // namespace warren::replica
