#include "tests/simulation/clients/editing/queue_editor.h"

#include <fmt/format.h>

#include <algorithm>
#include <span>

namespace warren::simulation {

void QueueEditor::add(QueueId queue, GroupId group, QueueKind kind) {
  if (kind == QueueKind::stream || kind == QueueKind::prepares) return;
  queues_.emplace_back(queue, group);
  if (queues_.size() == 1) step();
}

void QueueEditor::step() {
  if (is_stopped_) return;
  world_.after_us(world_.draw(10'000, 80'000), [this] { step(); });
  Process* process = cluster_.connect(channel_, node_);
  if (process == nullptr || !process->serving() || is_reading_) return;
  if (!scan_.queue) {
    const auto [queue, group] = queues_[world_.draw(0, queues_.size() - 1)];
    scan_ = {queue, group, world_.chance(300) ? queue::ScanScope::delayed : queue::ScanScope::all};
  }
  is_reading_ = true;
  process->groups(channel_).ask(scan_.group,
                                queue_group::Scan{scan_.queue, scan_.scope, scan_.cursor},
                                [this, channel = channel_](const Result<queue::ScanPage>& page) {
                                  if (channel != channel_) return;
                                  is_reading_ = false;
                                  if (page) on_page(*page);
                                });
}

// Like a request that has found enough, it uses only the start of a page.
void QueueEditor::on_page(const queue::ScanPage& page) {
  if (Process* leader = cluster_.leader_of(scan_.group)) {
    const Term term(leader->status(scan_.group)->term.value);
    if (const Term before = std::exchange(scan_.term, term); before && before != term)
      ++world_.tally["scan continues with a new leader"];
  }
  const std::size_t used = std::min<std::size_t>(page.messages.size(), world_.draw(1, 30));
  for (const queue::ScannedMessage& message : std::span(page.messages).first(used)) {
    const ChangeChecker::Place place{scan_.group, scan_.queue, message.delivery.held.message};
    scan_.seen.insert(message.delivery.held.message);
    if (world_.chance(150))
      world_.after_us(world_.draw(0, 100'000),
                      [this, place, due = message.position.due] { change(place, due); });
  }
  const auto next = used < page.messages.size() ? page.messages[used].position : page.next;
  scan_.cursor = {page.newest, next.value_or(queue::ScanPosition())};
  if (next) return;
  if (scan_.scope == queue::ScanScope::all) check_complete();
  scan_ = {};
}

void QueueEditor::check_complete() {
  Process* leader = cluster_.leader_of(scan_.group);
  const queue::QueueRecord* record =
      leader == nullptr ? nullptr : leader->state(scan_.group)->machine().find(scan_.queue);
  if (record == nullptr) return;
  ++world_.tally["scan completed"];
  const auto check = [this](const auto& message) {
    const MessageId id = message.id;
    if (id.entry <= scan_.cursor.newest && !scan_.seen.contains(id) &&
        !cluster_.checkers.was_settled(scan_.group, scan_.queue, id))
      world_.violation(
          fmt::format("queue {}: a scan has missed {}.{}", scan_.queue, id.entry, id.slot));
    return true;
  };
  record->messages.for_each(check);
  record->delayed.for_each(check);
}

void QueueEditor::change(const ChangeChecker::Place& place, Stamp due) {
  Process* process = channel_ == 0 ? nullptr : cluster_.process(node_);
  if (is_stopped_ || process == nullptr || !process->serving()) return;
  const auto& [group, queue, message] = place;
  const auto action = static_cast<queue::MessageAction>(world_.draw(0, 2));
  cluster_.checkers.changes.on_requested(place, action);
  undecided_[++last_tag_] = place;
  process->groups(channel_).submit(
      group, {queue::ChangeMessage{{channel_, last_tag_}, queue, {action, message, due}}});
}

bool QueueEditor::on_outcome(std::uint64_t channel, std::uint64_t tag, queue::Outcome outcome) {
  if (channel == 0 || channel != channel_) return false;
  const auto asked = undecided_.extract(tag);
  if (asked.empty()) {
    world_.violation("the outcome of a change came twice");
  } else if (outcome.code == queue::OutcomeCode::ok) {
    const auto& [group, queue, message] = asked.mapped();
    cluster_.checkers.changes.on_result(asked.mapped(),
                                        static_cast<queue::ChangeResult>(outcome.value),
                                        cluster_.checkers.was_settled(group, queue, message));
  }
  return true;
}

// The scan continues on another node.
void QueueEditor::on_node_lost(NodeId node) {
  if (channel_ == 0 || node != node_) return;
  channel_ = 0;
  is_reading_ = false;
  undecided_.clear();
}

}  // namespace warren::simulation
