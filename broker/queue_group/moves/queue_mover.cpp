#include "broker/queue_group/moves/queue_mover.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "broker/catalog/backup_parameters.h"
#include "broker/queue/filling.h"
#include "broker/queue/moves/moved_state.h"

namespace warren::queue_group {

namespace {

using queue::MoveAction;

// Costs, in bytes. The switch begins when no more than `switch_backlog` is left to send.
constexpr std::uint64_t copy_window = 2u << 20;
constexpr std::uint64_t switch_backlog = 1u << 20;
constexpr std::size_t state_piece_bytes = 256u << 10;
// The pause grows with the number of these messages, unlike with the others.
constexpr std::uint64_t max_moved_aside = 1'000'000;

constexpr Milliseconds move_look_interval{20};
constexpr Milliseconds move_review_interval{1000};
constexpr Milliseconds move_retry_delay{250};
constexpr Milliseconds move_answer_limit{5000};
// These double with each failed switch, so that a slow cluster succeeds too. The longest pause
// stays below the publish timeout.
constexpr Milliseconds drain_limit{400}, send_limit{1000}, switch_retry_delay{500};
constexpr int max_doublings = 3;

}  // namespace

QueueMover::QueueMover(MoveContext& context, const catalog::QueueMove& move)
    : context_(context), move_(move), copier_(context.group, context.contents, move.id) {}

bool QueueMover::owns_switch(const catalog::QueueMove& move) const {
  return stage_ >= Stage::proposing && move.switched_by == context_.term;
}

Milliseconds QueueMover::scaled(Milliseconds time) const {
  return time * (1 << std::min(failed_switches_, max_doublings));
}

void QueueMover::enter(Stage stage, Milliseconds limit, BootTime now) {
  stage_ = stage;
  deadline_ = stage_ends_ = now + limit;
}

void QueueMover::rest(std::string waiting_for, Milliseconds time, BootTime now) {
  if (stage_ >= Stage::copying) {
    context_.entries.throttle().end();
    context_.submit(move_.id, move_.target,
                    {queue::DropUpload{{}, move_upload_of(context_.group.id)}});
  }
  waiting_for_ = std::move(waiting_for);
  copier_.suspend();
  sent_.clear();
  cost_in_flight_ = 0;
  last_steps_.clear();
  enter(Stage::resting, time, now);
}

// The stage has taken too long.
void QueueMover::give_up(BootTime now) {
  std::string reason = fmt::format("an answer from group {}", move_.target);
  if (stage_ == Stage::copying && sent_.empty()) reason = "the disk of the queue's leader";
  if (stage_ == Stage::settling) reason = "the targets of the queue's dead letters";
  if (stage_ == Stage::proposing || stage_ == Stage::finishing) reason = "the catalog";
  if (stage_ == Stage::draining) reason = waiting_for_;
  const Milliseconds delay = scaled(switch_retry_delay);
  if (stage_ >= Stage::draining) ++failed_switches_;
  rest(std::move(reason), delay, now);
}

void QueueMover::turn(const catalog::QueueMove& move, std::uint64_t rate, BootTime now) {
  if (is_resting() && now < stage_ends_) return;
  if (!follow_catalog(move, now)) return;
  if (std::string reason = obstacle(now); !reason.empty())
    return rest(std::move(reason), move_retry_delay, now);
  if (is_resting()) {
    clocks_ = {};
    return read_clock(now);
  }
  if (stage_ == Stage::draining) drain(now);
  if (now >= stage_ends_) return give_up(now);
  deadline_ = stage_ends_;
  if (stage_ == Stage::copying) copy(rate, now);
  if (stage_ == Stage::settling && !context_.letters.is_sending(move_.id)) {
    propose(catalog::SwitchStep::begin);
    enter(Stage::proposing, move_answer_limit, now);
  }
  if (stage_ >= Stage::settling && stage_ <= Stage::draining) send_pieces(0, now);
  if (stage_ == Stage::sending) send_rest();
}

// Returns false if the mover must rest.
bool QueueMover::follow_catalog(const catalog::QueueMove& move, BootTime now) {
  const bool has_changed = std::exchange(move_, move).epoch != move.epoch;
  if (is_resting() ? !move.is_switching() : !has_changed) return true;
  if (stage_ == Stage::proposing && owns_switch(move)) {
    enter(Stage::draining, scaled(drain_limit), now);
    return true;
  }
  rest(waiting_for_.empty() ? "the next attempt to switch" : waiting_for_, move_retry_delay, now);
  return false;
}

std::string QueueMover::obstacle(BootTime now) {
  const queue::Machine& machine = context_.group.machine();
  const queue::QueueRecord* record = machine.find(move_.id);
  if (record == nullptr) {
    context_.reconciler.is_coming(move_.epoch, move_.id);
    return "the queue's creation in its group";
  }
  if (record->sealed) return "the queue's deletion";
  if (machine.moves().unclaimed().contains(move_.id)) return "the end of its previous move";
  if (now < context_.backup_active_until || context_.reconciler.are_transfers_paused())
    return "a backup";
  if (queue::is_filling(*record->settings)) return "a restore or a migration into the queue";
  if (context_.letters.is_partly_sent(move_.id))
    return "all targets to accept the queue's dead letters";
  const auto* letters = machine.dead_letters().find(move_.id);
  if (record->aside() + (letters != nullptr ? letters->waiting : 0) > max_moved_aside)
    return fmt::format("the queue to have at most {} delayed messages and pending dead letters",
                       max_moved_aside);
  return {};
}

void QueueMover::read_clock(BootTime now) {
  clocks_.asked_at = now;
  send(MoveAction::read_clock);
  enter(Stage::timing, move_answer_limit, now);
}

// The target's time was read after the question left. So a deadline can become late by the round
// trip, but never early.
void QueueMover::on_clock(Stamp target_time, BootTime now) {
  constexpr Milliseconds good_enough{25};
  constexpr int max_readings = 3;
  if (now - clocks_.asked_at < clocks_.error) {
    clocks_.error = now - clocks_.asked_at;
    const Stamp source_time = context_.entries.clock().stamp(clocks_.asked_at);
    clocks_.shift_ms = static_cast<std::int64_t>(target_time.value - source_time.value) + 1;
  }
  if (++clocks_.readings < max_readings && clocks_.error > good_enough) return read_clock(now);
  send(MoveAction::start, queue::CopyStart{move_.began, clocks_.shift_ms, must_restart_}.encode());
  enter(Stage::starting, move_answer_limit, now);
}

void QueueMover::on_result(std::uint64_t number, const Result<queue::Outcome>& result,
                           BootTime now) {
  const auto sent = sent_.extract(number);
  if (!sent) return;
  const auto [action, cost] = sent.mapped();
  cost_in_flight_ -= cost;
  if (!result) return rest(result.error().text, switch_retry_delay, now);
  if (result->code == queue::OutcomeCode::in_use)
    return rest(fmt::format("group {} to drop the queue's previous messages", move_.target),
                move_retry_delay, now);
  if (result->code != queue::OutcomeCode::ok) {
    must_restart_ |= action == MoveAction::complete;
    // A new attempt finds out how much of the copy is there.
    copier_.restart();
    return rest(fmt::format("group {} to accept the copy", move_.target), move_retry_delay, now);
  }
  if (stage_ == Stage::copying) {
    constexpr Milliseconds throttle_time{200};
    stage_ends_ = now + move_answer_limit;
    pace_.copied += cost;
    if (pace_.is_outrun) context_.entries.throttle().allow(move_.id, cost / 2, now + throttle_time);
  }
  if (action) on_step(*action, *result, now);
}

void QueueMover::on_step(MoveAction action, queue::Outcome outcome, BootTime now) {
  if (action == MoveAction::read_clock) {
    on_clock(Stamp(outcome.value), now);
  } else if (action == MoveAction::start) {
    if (outcome.value != 0) copier_.restart();
    must_restart_ = false;
    waiting_for_.clear();
    pace_ = {};
    enter(Stage::copying, move_answer_limit, now);
  } else if (action == MoveAction::copy) {
    copier_.skip_to(Ordinal(outcome.value));
  } else if (action == MoveAction::complete) {
    if (now < context_.backup_active_until) return rest("a backup", move_retry_delay, now);
    propose(catalog::SwitchStep::finish);
    enter(Stage::finishing, send_limit * 2, now);
  }
}

void QueueMover::copy(std::uint64_t rate, BootTime now) {
  if (now >= pace_.next_review) review(now);
  send_pieces(pace_.is_outrun ? 0 : rate, now);
  if (now >= pace_.next_look) {
    pace_.next_look = now + move_look_interval;
    const auto is_small = [this] {
      pace_.backlog = copier_.backlog().cost();
      return pace_.backlog <= switch_backlog;
    };
    if (is_small()) copier_.find_aside();
    if (pace_.backlog <= switch_backlog && is_small()) {
      context_.entries.throttle().end();
      const auto& messages = context_.group.machine().find(move_.id)->messages;
      send(MoveAction::trim, queue::LiveRuns::of(messages).encode());
      context_.letters.hold(move_.id);
      return enter(Stage::settling, scaled(send_limit), now);
    }
  }
  deadline_ = std::min(deadline_, pace_.next_look);
}

// Lets the target drop what was consumed since, and checks that the copy gains on the publishers.
void QueueMover::review(BootTime now) {
  const bool is_first = pace_.next_review == BootTime(0);
  pace_.next_review = now + move_review_interval;
  if (is_first) copier_.find_aside();
  const std::uint64_t before = std::exchange(pace_.reviewed_backlog, copier_.backlog().cost());
  const std::uint64_t copied = std::exchange(pace_.copied, 0);
  if (is_first || copied == 0) return;
  pace_.is_outrun |= pace_.reviewed_backlog + copied / 4 > before;
  const auto& messages = context_.group.machine().find(move_.id)->messages;
  send(MoveAction::trim, queue::LiveRuns::of(messages).encode());
}

// A session's batches are applied in order, so nothing for the queue follows its `drained`. Every
// other session must have ended in this group's log, whatever the catalog says.
void QueueMover::drain(BootTime now) {
  const session::Ledger& ledger = context_.group.state.ledger();
  std::vector<SessionId> sessions;
  std::string missing, busy;
  context_.reconciler.snapshot().for_each_node([&](const catalog::NodeInfo& node) {
    if (!node.incarnation) return;
    const SessionId session{node.id, node.incarnation};
    const SessionId former{node.id, node.dead ? node.incarnation : node.incarnation.previous()};
    if (former.incarnation && !ledger.ended(former)) {
      context_.reconciler.check_session(former);
      missing = node.name;
    }
    if (node.dead || ledger.ended(session)) return;
    sessions.push_back(session);
    const auto report = reports_.find(session);
    if (report == reports_.end() || report->second.epoch != move_.epoch)
      missing = node.name;
    else if (report->second.action == MoveAction::busy)
      busy = node.name;
  });
  if (!busy.empty())
    return rest(fmt::format("an open transaction or an unfinished large message on node {}", busy),
                switch_retry_delay * 4, now);
  if (!missing.empty())
    waiting_for_ = fmt::format("node {} to finish its work on the queue", missing);
  else if (context_.group.machine().transactions().concerns(move_.id))
    waiting_for_ = "a transaction that is being committed";
  else
    capture(std::move(sessions), now);
}

// The queue may still change, because messages expire and delays end. The target repeats that.
void QueueMover::capture(std::vector<SessionId> sessions, BootTime now) {
  const queue::Machine& machine = context_.group.machine();
  const queue::QueueRecord& record = *machine.find(move_.id);
  queue::MovedState state;
  state.shift_ms = clocks_.shift_ms;
  state.seniority_base = machine.moves().seniority_base(move_.id).next(context_.term.value);
  state.sessions = std::move(sessions);
  record.messages.for_each_level([&](queue::LevelNumber level, const queue::Level&) {
    state.seen[level] = context_.dispatcher.marks().end_of_deliveries(record, level);
  });
  state.capture(machine, record);
  copier_.fix_rest();

  const auto add_step = [this](MoveAction action, std::string payload) {
    last_steps_.push_back({{}, action, move_.id, move_.epoch, std::move(payload)});
  };
  add_step(MoveAction::trim, queue::LiveRuns::of(record.messages).encode());
  const std::string bytes = state.encode();
  for (std::size_t at = 0; at < bytes.size(); at += state_piece_bytes)
    add_step(MoveAction::add_state, bytes.substr(at, state_piece_bytes));
  add_step(MoveAction::complete, {});
  waiting_for_.clear();
  enter(Stage::sending, scaled(send_limit), now);
}

void QueueMover::send_rest() {
  send_pieces(0, BootTime(0));
  for (; copier_.is_idle() && !last_steps_.empty() && cost_in_flight_ < copy_window;
       last_steps_.pop_front())
    send(last_steps_.front().action, std::move(last_steps_.front().payload));
}

// A rate of 0 means as fast as the target answers.
void QueueMover::send_pieces(std::uint64_t rate, BootTime now) {
  constexpr Milliseconds max_saved_time{10};
  while (cost_in_flight_ < copy_window) {
    if (rate > 0 && pace_.next_piece > now) {
      deadline_ = std::min(deadline_, pace_.next_piece);
      return;
    }
    auto piece = copier_.next(move_.epoch);
    if (!piece) return;
    if (rate > 0)
      pace_.next_piece = std::max<BootTime>(pace_.next_piece, now - max_saved_time) +
                         BootTime(static_cast<std::int64_t>(piece->cost * 1'000'000'000 / rate));
    send(*std::move(piece));
  }
}

void QueueMover::send(QueueCopier::Piece piece) {
  Sent sent{.cost = piece.cost};
  if (const auto* step = std::get_if<queue::MoveStep>(&piece.commands.back()))
    sent.action = step->action;
  cost_in_flight_ += piece.cost;
  sent_[context_.submit(move_.id, move_.target, std::move(piece.commands))] = sent;
}

void QueueMover::send(MoveAction action, std::string payload) {
  QueueCopier::Piece piece{{}, payload.size()};
  piece.commands.emplace_back(
      queue::MoveStep{{}, action, move_.id, move_.epoch, std::move(payload)});
  send(std::move(piece));
}

void QueueMover::propose(catalog::SwitchStep step) {
  sent_[context_.define(move_.id, move_.epoch, step)] = {};
}

MoveProgress QueueMover::progress() const {
  MoveProgress progress;
  if (stage_ < Stage::copying) progress.waiting_for = waiting_for_;
  const queue::QueueRecord* record = context_.group.machine().find(move_.id);
  if (record == nullptr) return progress;
  progress.bytes_total = record->messages.octets() + record->aside_octets();
  if (pace_.next_review != BootTime(0))
    progress.bytes_copied =
        progress.bytes_total - std::min(progress.bytes_total, copier_.backlog().bytes);
  return progress;
}

}  // namespace warren::queue_group
