#include "broker/protocols/kafka/coordinator/group_channel.h"

#include <utility>
#include <vector>

#include "broker/protocols/kafka/groups/group_limits.h"
#include "broker/protocols/kafka/groups/group_part_id.h"

namespace warren::kafka {

namespace {

constexpr Milliseconds deadline_check_period{250};
constexpr Milliseconds longest_gap_between_ticks{2'000};

template <typename Call>
std::vector<std::uint64_t> overdue_tags(const std::map<std::uint64_t, Call>& calls, BootTime now) {
  std::vector<std::uint64_t> tags;
  for (const auto& [tag, call] : calls)
    if (call.deadline <= now) tags.push_back(tag);
  return tags;
}

}  // namespace

GroupChannel::GroupChannel(const CoordinatorPorts& ports)
    : ports_(ports),
      key_(ports.groups, this),
      ticked_at_(ports.reactor.now()),
      timer_(ports.reactor) {}

void GroupChannel::send(GroupCommand command, OnOutcome done) {
  const GroupId host = host_of(catalog(), command.key);
  send_to(host, std::move(command), std::move(done));
}

void GroupChannel::send_to(GroupId host, GroupCommand command, OnOutcome done) {
  command.catalog_index = catalog().index();
  command.connection = key_.value();
  auto encode = [command = std::move(command)](std::uint64_t seen) mutable {
    command.seen = seen;
    return encode_group_command(command);
  };
  send_command(
      host, {group_part_id, std::move(encode)},
      [done = std::move(done)](queue::Outcome outcome) { done(GroupOutcome::decode(outcome)); });
}

void GroupChannel::send_command(GroupId host, Command command, OnDecided done) {
  sent_.emplace(++last_tag_,
                Sent{host, std::move(command), std::move(done), ports_.reactor.now() + time_limit});
  begin_call();
  submit(last_tag_);
}

// While the session has no room, a command waits here, and is dropped at its deadline. A group
// without a quorum therefore does not collect the retries of all its clients.
void GroupChannel::submit(std::uint64_t tag) {
  const auto sent = sent_.find(tag);
  if (sent == sent_.end()) return;
  const GroupId host = sent->second.host;
  const Command& command = sent->second.command;
  if (command.may_wait && !ports_.groups.writable(host))
    return ports_.groups.when_writable(host, guard_.guard([this, tag] { submit(tag); }));
  std::string payload = command.encode(sent->second.seen);
  if (payload.size() > group_limits::command_bytes)
    return ports_.reactor.post(guard_.guard(
        [this, tag] { on_outcome(tag, GroupOutcome{ErrorCode::message_too_large}.encode()); }));
  std::vector<queue::ClientCommand> commands;
  commands.emplace_back(queue::PartCommand{{key_.value(), tag}, command.part, std::move(payload)});
  ports_.groups.submit(host, std::move(commands));
}

void GroupChannel::on_outcomes(std::span<const queue::CommandOutcome> outcomes) {
  const auto alive = guard_.watch();
  for (const auto& [origin, outcome] : outcomes)
    if (!alive.expired()) on_outcome(origin.tag, outcome);
}

// A client that gives up a request closes its connection, which destroys this channel. A request
// that is still here is therefore newer than the write that it conflicts with, unless this node has
// been too slow to tell.
void GroupChannel::on_outcome(std::uint64_t tag, queue::Outcome outcome) {
  const auto found = sent_.find(tag);
  if (found == sent_.end()) return;
  Sent& sent = found->second;
  const GroupOutcome decoded = GroupOutcome::decode(outcome);
  const bool is_conflict = sent.command.may_conflict && decoded.error == write_conflict;
  check_for_delay(sent.deadline);
  if (is_conflict && ports_.reactor.now() >= stale_until_) {
    sent.seen = decoded.value;
    return submit(tag);
  }
  const auto alive = guard_.watch();
  const OnDecided done = std::move(sent_.extract(found).mapped().done);
  done(is_conflict ? queue::Outcome{queue::OutcomeCode::timed_out} : outcome);
  if (is_conflict && !alive.expired() && on_stale_command) on_stale_command();
}

void GroupChannel::ask(GroupId host, std::string query, Milliseconds limit, OnAnswer done) {
  ask_part(host, group_part_id, std::move(query), limit, std::move(done));
}

void GroupChannel::ask_part(GroupId host, queue::PartId part, std::string query, Milliseconds limit,
                            OnAnswer done) {
  asked_.emplace(++last_tag_, Asked{std::move(done), ports_.reactor.now() + limit});
  begin_call();
  ports_.groups.ask(
      host, queue_group::PartQuery{part, Bytes(std::move(query))},
      guard_.guard([this, tag = last_tag_](const Result<std::optional<Bytes>>& answer) {
        on_answer(tag, answer ? *answer : std::nullopt);
      }));
}

void GroupChannel::on_answer(std::uint64_t tag, const std::optional<Bytes>& answer) {
  const auto asked = asked_.extract(tag);
  if (!asked) return;
  check_for_delay(asked.mapped().deadline);
  asked.mapped().done(answer);
}

// A node that was frozen or cut off for more than a moment has lost its routing lease. Its client
// may have given up not only this request, but also those that it has sent behind it.
void GroupChannel::check_for_delay(BootTime deadline) {
  if (deadline <= ports_.reactor.now() || !ports_.definitions.may_route()) on_delay();
}

// Another reactor may renew the routing lease before this one reads its sockets after a freeze.
void GroupChannel::on_tick(BootTime now) {
  if (now - std::exchange(ticked_at_, now) > longest_gap_between_ticks) on_delay();
}

void GroupChannel::begin_call() {
  check_for_delay(never);
  if (!timer_.is_active()) timer_.start_every(deadline_check_period, [this] { expire(); });
}

void GroupChannel::expire() {
  if (sent_.empty() && asked_.empty()) return timer_.cancel();
  const BootTime now = ports_.reactor.now();
  const auto alive = guard_.watch();
  const auto commands = overdue_tags(sent_, now), queries = overdue_tags(asked_, now);
  for (const std::uint64_t tag : commands)
    if (!alive.expired()) on_outcome(tag, {queue::OutcomeCode::timed_out});
  for (const std::uint64_t tag : queries)
    if (!alive.expired()) on_answer(tag, std::nullopt);
}

}  // namespace warren::kafka
