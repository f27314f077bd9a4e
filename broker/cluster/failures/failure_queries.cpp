#include "broker/cluster/failures/failure_queries.h"

#include <algorithm>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "broker/cluster/failures/failed_group.h"
#include "broker/cluster/failures/suspended_leader.h"
#include "broker/peers/failure_queries.h"
#include "broker/queue/backup/backup_records.h"
#include "broker/queue_group/parts/group_listing.h"
#include "broker/runtime/log.h"
#include "raft/configuration.h"

namespace warren::cluster {

namespace {

using RespondForGroup = peers::Respond<peers::ReadSuspended>;

// The limits of one reply.
constexpr std::size_t saved_records = 16384, saved_entries = 32, saved_bytes = 1u << 20;

proto::GroupReply group_error(const std::string& text) {
  proto::GroupReply reply;
  reply.set_error(text);
  return reply;
}

proto::GroupReply saved_page(EntryIndex applied, std::string_view cursor, std::string_view data) {
  proto::GroupReply reply;
  reply.set_data(queue::BackupPage{Term(), applied, cursor, data}.encode());
  return reply;
}

bool is_suspended_queue_group(Lane& lane, GroupId id) {
  const raft_group::Group* group = lane.groups().find(id);
  return id != catalog_group_id && group != nullptr && group->is_suspended();
}

// Other groups may have confirmed a transaction or finished a move, which a backup leaves out.
bool can_be_saved(Lane& lane, GroupId id) {
  queue_group::QueueReplica* replica = lane.queues().find(id);
  if (replica == nullptr) return false;
  const queue::Machine& machine = replica->state().machine();
  return machine.transactions().records().empty() &&
         machine.sequenced_producers().open_count() == 0 && !parts_have_unsaved_work(lane, id) &&
         std::ranges::none_of(machine.copies().all(),
                              [](const auto& copy) { return copy.second.is_complete; });
}

void report_failure(Lane& lane, const proto::GroupRequest& request,
                    const peers::Respond<peers::ReportFailure>& respond) {
  const GroupId id(request.group());
  proto::FailureReport report;
  report.set_node(lane.sessions().leaders().self.value);
  if (const auto session = lane.sessions().known_to(id))
    report.set_attached_incarnation(session->incarnation.value);
  if (const raft_group::Group* group = lane.groups().find(id)) {
    const raft::Status status = *lane.groups().status(id);
    report.set_disk(lane.groups().driver().self(raft_group::raft_id(id)).disk);
    report.set_applied(group->replica().state().applied().value);
    report.set_led_term(status.is_leader ? status.term.value : 0);
    report.set_serves(group->replica().leads());
    report.set_configuration(raft::encode_configuration(status.configuration));
    if (const auto& failure = group->suspension().current()) {
      report.set_suspended_at(failure->step.index.value);
      report.set_has_all_confirmed(has_never_succeeded(lane, id) && can_be_saved(lane, id));
    }
  }
  respond(report);
}

// Stops before the first content that is not in `entries`.
std::string saved_contents(const std::vector<MessageId>& ids,
                           const std::vector<storage::ReadEntry>& entries) {
  ByteWriter data;
  auto id = ids.begin();
  for (const storage::ReadEntry& entry : entries) {
    const auto contents = queue_group::contents_read(entry);
    for (; contents && id != ids.end() && id->entry.value == entry.index.value &&
           id->slot.value < contents->messages.size() && data.size() < saved_bytes;
         ++id)
      queue::encode_saved_content(data, contents->messages[id->slot.value]);
  }
  return data.take();
}

void read_suspended(Lane& lane, const proto::GroupRequest& request,
                    const RespondForGroup& respond) {
  const GroupId id(request.group());
  if (!is_suspended_queue_group(lane, id))
    return respond(group_error("the replica is no longer suspended"));
  queue_group::QueueState& state = lane.queues().find(id)->state();
  const EntryIndex applied = state.applied();
  auto read = queue::BackupRead::decode(request.data());
  const auto is_stored = [&](MessageId one) { return state.machine().names_entry(one.entry); };
  if (!read || !std::ranges::all_of(read->ids, is_stored))
    return respond(group_error("malformed request"));
  if (read->what != queue::BackupRead::What::contents) {
    const raft_group::WallOffset wall = lane.groups().find(id)->own_wall_offset(
        {lane.reactor().now(), Stamp(lane.reactor().wall_ms())});
    const queue::IndexPage page =
        queue_group::list_group(state, *read, wall.ms, saved_records, *wall.standstills);
    if (!state.damage().empty()) return respond(group_error(std::string(state.damage())));
    return respond(saved_page(applied, page.cursor, page.records));
  }
  std::vector<raft::Index> indexes;
  for (const MessageId one : read->ids)
    if (indexes.empty() ||
        (indexes.back().value < one.entry.value && indexes.size() < saved_entries))
      indexes.emplace_back(one.entry.value);
  // The store calls the reader again for each damaged entry.
  const auto once = std::make_shared<RespondForGroup>(respond);
  lane.groups().store().read_entries(
      raft_group::raft_id(id), std::move(indexes),
      [once, applied, ids = std::move(read->ids)](const std::vector<storage::ReadEntry>& entries) {
        const std::string data = saved_contents(ids, entries);
        return [once, reply = data.empty() && !ids.empty() ? group_error(queue::unreadable_content)
                                                           : saved_page(applied, "", data)] {
          if (*once) std::exchange(*once, nullptr)(reply);
        };
      });
}

void reset_group(Lane& lane, const proto::GroupRequest& request, const RespondForGroup& respond) {
  const GroupId id(request.group());
  raft::Driver& driver = lane.wake().groups().driver();
  const auto status = lane.groups().status(id);
  const auto entry =
      std::make_shared<const std::string>(std::string(raft_group::reset_marker) + request.data());
  constexpr char has_changed[] = "the group has just changed: run the command again";
  // An entry that is not applied yet may be another reset, after which clients could be confirmed.
  if (!is_suspended_queue_group(lane, id) || lane.groups().find(id)->has_snapshot_under_way() ||
      status->term.value != request.term() || status->applied != status->last)
    return respond(group_error(has_changed));
  raft::ProposeResult proposed = driver.propose(raft_group::raft_id(id), entry);
  const raft::Index reset = proposed.index;
  if (proposed.outcome != raft::ProposeOutcome::proposed) return respond(group_error(has_changed));
  runtime::log_warning("group {}: an operator gives up its state, so its queues restart empty", id);
  proto::GroupReply reply;
  // In the reset's own entry, a command that has the bug would leave no way out.
  if (const auto kept = request.keeps_state() ? entry_of_kept_state(lane, id, proposed.index.next())
                                              : std::nullopt) {
    const raft::ProposeResult next =
        *kept ? driver.propose(raft_group::raft_id(id), *kept) : proposed;
    reply.set_has_kept_state(next.outcome == raft::ProposeOutcome::proposed);
    if (reply.has_kept_state()) proposed = next;
  }
  lane.failures().await_commit(
      id, proposed, lane.reactor().now(),
      [respond, reply, is_last = proposed.index == reset](const Result<void>& done) {
        respond(done ? reply : group_error(is_last ? done.error().text : undecided_reset));
      });
}

void conclude_for_operator(Lane& lane, const proto::GroupRequest& request,
                           const RespondForGroup& respond) {
  conclude_part(lane.wake(), GroupId(request.group()), static_cast<queue::PartId>(request.part()),
                request.data(), [respond](const Result<std::string>& answer) {
                  if (!answer) return respond(group_error(answer.error().text));
                  proto::GroupReply reply;
                  reply.set_data(*answer);
                  respond(reply);
                });
}

template <typename Query>
void answer_on_lane(peers::Wire& wire, const Lanes& lanes, auto* answer) {
  wire.answers().on<Query>([&lanes, answer](const auto& request, const auto& respond) {
    Lane& lane = lanes.of(GroupId(request.group()));
    lane.reactor().post([=, &lane] { answer(lane, request, respond); });
  });
}

}  // namespace

void answer_failure_queries(peers::Wire& wire, const Lanes& lanes) {
  answer_on_lane<peers::ReportFailure>(wire, lanes, report_failure);
  answer_on_lane<peers::ReadSuspended>(wire, lanes, read_suspended);
  answer_on_lane<peers::ResetGroup>(wire, lanes, reset_group);
  answer_on_lane<peers::ConcludePart>(wire, lanes, conclude_for_operator);
}

}  // namespace warren::cluster
