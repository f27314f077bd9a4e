#include "tests/simulation/checkers/watcher.h"

#include <fmt/format.h>
#include <algorithm>
#include <utility>

#include "broker/amqp_codec/properties.h"
#include "broker/queue_group/codec/command_codec.h"
#include "broker/queue_group/log_runs.h"
#include "tests/simulation/cluster.h"
#include "tests/simulation/moves/move_checker.h"
#include "tests/support/mqtt_state.h"

namespace warren::simulation {

namespace {

bool has_only_replacements(const raft::Entry& entry) {
  const auto decoded = queue_group::decode_entry(entry.data);
  if (!decoded || decoded->batches.size() != 1) return false;
  const auto batch = queue_group::decode_batch(decoded->batches.front().blob);
  return batch && batch->has_part_commands &&
         std::all_of(batch->commands.begin(), batch->commands.end() - 1,
                     queue_group::is_replacement);
}

}  // namespace

using namespace std::chrono_literals;
using raft_group::raft_id;

// What the durable snapshot names must be there, unless the group has settled it since.
void Watcher::on_loaded() {
  for (GroupId group(1); group.value <= cluster_.groups; ++group) {
    const queue_group::QueueState* state = process_.state(group);
    if (state == nullptr) continue;
    const GroupDisk& disk = process_.store(group).visible().at(raft_id(group));
    if (disk.parts.lower_bound("m") != disk.parts.lower_bound("n"))
      ++cluster_.world.tally["restart from a snapshot with segments"];
    if (state->machine().sequenced_producers().size() > 0)
      ++cluster_.world.tally["restart from a snapshot with sequenced producers"];
    if (!state->machine().annotations().empty())
      ++cluster_.world.tally["restart from a snapshot with annotations"];
    state->machine().for_each_queue([this](const queue::QueueRecord& record) {
      if (record.cleaning->changed_at) ++cluster_.world.tally["restart with a cleaned topic"];
      if (record.cleaning->regrouped_at) ++cluster_.world.tally["restart with regrouped rows"];
      if (!record.places->runs().empty())
        ++cluster_.world.tally["restart with a regrouped backlog"];
      if (!record.producers->empty())
        ++cluster_.world.tally["restart from a snapshot with producers"];
    });
    state->machine().live_entries().for_each(EntryIndex(), [&](EntryIndex live) {
      const raft::Index index(live.value);
      if (!disk.entries.contains(index) && (index > disk.installed || disk.brought.contains(index)))
        cluster_.world.violation(
            fmt::format("node {} group {}: entry {} is named by the snapshot and gone",
                        process_.node(), group, live));
      return true;
    });
  }
}

void Watcher::note_commit(GroupId group, raft::Index commit) {
  if (!cluster_.committed_logs) return;
  cluster_.committed_logs->on_commit(group, commit,
                                     process_.store(group).visible().at(raft_id(group)));
}

// A follower does not decode the contents, and the checkers want them.
void Watcher::on_entry(GroupId group, const raft::Entry& entry) {
  note_commit(group, entry.index);
  if (!cluster_.checks_entries) return;
  const GroupDisk& disk = process_.store(group).visible().at(raft_id(group));
  cluster_.checkers.on_entry(process_.node(), group, entry, disk.hard_state.term);
  cluster_.members.on_committed(group, entry);
  cluster_.catch_up.on_committed(group, entry);
  // A copy that was deleted and is made anew begins with the first entry.
  if (Seen& seen = groups_[group]; entry.index <= std::exchange(seen.applied, entry.index))
    seen.stamp = Stamp();
  if (group == catalog_group_id || entry.kind != raft::EntryKind::command) return;
  if (raft::is_compressed(entry.bytes())) ++cluster_.world.tally["compressed entry applied"];
  if (has_only_replacements(entry))
    cluster_.checkers.transactions.on_regrouped(group, EntryIndex(entry.index.value));
  if (auto contents = cluster_.contents.get(group, entry); !contents->messages.empty())
    groups_[group].contents.emplace_back(entry.index.value, std::move(contents));
}

void Watcher::on_applied(GroupId group, const queue_group::QueueApplied& applied) {
  if (const queue_group::QueueState* state = process_.state(group)) {
    cluster_.checkers.ledgers.on_state(state->machine());
    for (const EntryIndex entry : applied.queues.dead_entries)
      if (!state->machine().names_entry(entry)) cluster_.catch_up.on_settled(group, entry);
  }
  if (is_local(group) || !cluster_.checks_entries) return;
  Seen& seen = groups_[group];
  queue_group::QueueApplied whole = applied;
  whole.contents = std::exchange(seen.contents, {});
  const queue_group::QueueState& state = *process_.state(group);
  const Stamp before = std::exchange(seen.stamp, state.stamp());
  if (cluster_.on_applied) cluster_.on_applied(state);
  if (cluster_.moves != nullptr) cluster_.moves->on_applied(group, whole);
  cluster_.checkers.on_applied(group, whole, before);
  cluster_.checkers.on_state(group, state.machine());
  if (led(group))
    for (QueueId queue : applied.queues.lowered)
      cluster_.checkers.on_lowered(group, Term(process_.status(group)->term.value),
                                   state.machine().find(queue));
  cluster_.checkers.message_contents.on_applied(group, whole.queues, state);
  cluster_.checkers.retries.on_applied(group, whole.queues, state.machine(), before, state.stamp());
}

// As its leader, if this node is it, sees the group.
std::optional<RetryChecker::LedGroup> Watcher::led(GroupId group) const {
  const queue_group::QueueLeader* leader = process_.lanes().of(group).queues().leader(group);
  if (leader == nullptr) return std::nullopt;
  return RetryChecker::LedGroup{
      group, process_.state(group)->machine(), leader->dispatcher(),
      leader->entries().clock().stamp(process_.lanes().of(group).reactor().now())};
}

// A message counts as handed out when the leader sends it, because it may arrive much later.
// A session that has attached to a successor drops what the deposed leader still sends.
void Watcher::on_sent(GroupId group, const session::ToClient& message) {
  if (!cluster_.checks_entries) return;
  const raft::Term term = process_.status(group)->term;
  raft::Term& attached = cluster_.attached_terms[{group, message.session}];
  if (term < attached) return;
  if (std::holds_alternative<session::AttachReply>(message.body)) attached = term;
  // The other checkers cannot follow a message from group to group.
  const auto is_moving = [&](const queue::Delivery& delivery) {
    if (cluster_.moves == nullptr || !cluster_.moves->follows(delivery.queue)) return false;
    cluster_.moves->on_handout(process_.state(group)->machine(), delivery);
    return true;
  };
  if (const auto* event = std::get_if<session::Event>(&message.body)) {
    const auto told = queue_group::read_event(*event);
    const auto* handed = told ? std::get_if<queue_group::HandedOut>(&*told) : nullptr;
    if (handed == nullptr) return;
    for (const queue::Delivery& delivery : handed->deliveries) {
      if (is_moving(delivery)) continue;
      cluster_.last_handouts[delivery.queue] = {group, delivery.held.checkout};
      cluster_.checkers.on_handout(group, message.session, delivery,
                                   process_.state(group)->stamp());
      cluster_.checkers.retries.on_handout(*led(group), delivery);
      cluster_.checkers.order.on_handout(group, process_.state(group)->machine(), delivery);
      cluster_.checkers.message_contents.on_handout(group, delivery, *process_.state(group));
    }
  } else if (const auto* reply = std::get_if<session::Reply>(&message.body)) {
    const auto decoded = queue_group::decode_reply(reply->payload);
    const auto* got = decoded ? std::get_if<queue::GetReply>(&*decoded) : nullptr;
    if (got == nullptr || !got->delivery || is_moving(*got->delivery)) return;
    cluster_.checkers.on_handout(group, message.session, *got->delivery,
                                 process_.state(group)->stamp());
    cluster_.checkers.retries.on_handout(*led(group), *got->delivery);
    cluster_.checkers.order.on_handout(group, process_.state(group)->machine(), *got->delivery);
  }
}

// The question about a prepared message goes to no queue here: its publisher hears it at once.
void Watcher::on_event(GroupId, const queue_group::Event& event) {
  const auto* due = std::get_if<queue_group::LettersDue>(&event);
  if (due == nullptr) return;
  for (const queue_group::DeadLetterJob& letter : due->letters) {
    const bool first = cluster_.letters_given.emplace(letter.queue, letter.number).second;
    ++cluster_.world.tally[first ? "dead letter given" : "dead letter given again"];
    if (letter.reason != queue::DeathReason::undecided) continue;
    const auto headers = amqp::headers_of(*amqp::scan_properties(letter.content.properties));
    cluster_.users->on_question(Key::parse(headers.as_string("x-prepared-id").value_or("")));
  }
}

// A new leader must find this work in the replicated state.
void Watcher::count_inherited_work(GroupId group) {
  const queue_group::QueueState* state =
      group == catalog_group_id ? nullptr : process_.state(group);
  if (state == nullptr) return;
  Tally& tally = cluster_.world.tally;
  const queue::Machine& machine = state->machine();
  if (!machine.dead_letters().empty()) ++tally["leader elected while dead letters wait"];
  machine.for_each_queue([&tally](const queue::QueueRecord& record) {
    if (!record.retries->empty()) ++tally["leader elected while retries wait"];
  });
  for (const auto& [id, record] : mqtt::sessions_of(*state).records())
    if (record.has_due_will(state->stamp())) ++tally["leader elected while a will is due"];
}

// Such a node gets no new incarnation.
bool Watcher::is_being_removed() const {
  if (process_.serving()) return false;
  const catalog::Snapshot& catalog = process_.catalog();
  const catalog::NodeInfo* own = catalog.node(process_.node());
  return own != nullptr && own->leaving && !catalog.group(catalog_group_id)->desired_on(own->id);
}

void Watcher::check_leader(GroupId group, Seen& seen) {
  World& world = cluster_.world;
  const auto status = process_.status(group);
  if (!status) return;
  const bool doubts = status->abstaining || process_.suspects_rollback();
  if (status->diverged || (doubts && !cluster_.machine(process_.node()).lost_writes))
    world.violation(fmt::format("node {} distrusts its log of group {}", process_.node(), group));
  if (!status->is_leader) return;
  note_commit(group, status->commit);  // a suspended replica applies nothing
  if (std::exchange(seen.led_term, status->term) != status->term) {
    ++world.tally["leader"];
    count_inherited_work(group);
    world.note(fmt::format("node {} leads group {} in term {}", process_.node(), group,
                           status->term.value));
  }
  if (group == catalog_group_id && is_being_removed() &&
      std::exchange(seen.led_in_removal, status->term) != status->term)
    ++world.tally["node that is being removed leads the catalog"];
  cluster_.checkers.on_leader(
      group, status->term, status->leader, status->last,
      [&](raft::Index index) { return process_.store(group).log().term(raft_id(group), index); });
  const auto leader = led(group);
  if (!leader || world.now() - seen.dispatcher_checked < 10ms) return;
  seen.dispatcher_checked = world.now();
  cluster_.checkers.retries.look(*leader);
  if (const std::string broken = leader->dispatcher.broken_invariant(); !broken.empty())
    world.violation(fmt::format("dispatcher of group {}: {}", group, broken));
}

void Watcher::after_turn(std::size_t lane) {
  const BootTime now = cluster_.world.now();
  cluster_.check_routing(process_);
  if (cluster_.after_turn) cluster_.after_turn(process_);
  for (; process_.catalog(lane).group(GroupId(cluster_.groups + 1)); ++cluster_.groups)
    ++cluster_.world.tally["group added"];
  for (GroupId group(0); group.value <= cluster_.groups; ++group) {
    if (process_.lanes().index_of(group) != lane) continue;
    Seen& seen = groups_[group];
    check_leader(group, seen);
    if (!process_.lanes().at(lane).sessions().flows(group)) continue;
    if (now - std::exchange(seen.flowed, now) > 1s) seen.long_outage_ended = now;
  }
}

bool Watcher::reachable_since(GroupId group, BootTime since) const {
  const Seen& seen = groups_.at(group);
  const auto unheard = cluster_.long_unheard_at.find(process_.node());
  if (unheard != cluster_.long_unheard_at.end() && unheard->second + 1s >= since) return false;
  return seen.long_outage_ended < since && cluster_.world.now() - seen.flowed < 1s;
}

}  // namespace warren::simulation
