#include "broker/protocols/kafka/coordinator/group_channel.h"

#include <utility>
#include <vector>

#include "broker/protocols/kafka/groups/group_limits.h"
#include "broker/protocols/kafka/groups/group_part_id.h"

namespace warren::kafka {

namespace {

constexpr Milliseconds deadline_check_period{250};

template <typename Call>
std::vector<std::uint64_t> overdue_tags(const std::map<std::uint64_t, Call>& calls, BootTime now) {
  std::vector<std::uint64_t> tags;
  for (const auto& [tag, call] : calls)
    if (call.deadline <= now) tags.push_back(tag);
  return tags;
}

}  // namespace

GroupChannel::GroupChannel(const CoordinatorPorts& ports)
    : ports_(ports), key_(ports.groups.open(this)), timer_(ports.reactor) {}

GroupChannel::~GroupChannel() {
  ports_.groups.close(key_, [](const Result<void>&) {});
}

void GroupChannel::send(GroupCommand command, OnOutcome done) {
  const GroupId host = host_of(catalog(), command.key);
  send_to(host, std::move(command), std::move(done));
}

void GroupChannel::send_to(GroupId host, GroupCommand command, OnOutcome done) {
  command.catalog_index = catalog().index();
  command.connection = key_;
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
  if (!ports_.groups.writable(host))
    return ports_.groups.when_writable(host, guard_.guard([this, tag] { submit(tag); }));
  std::string payload = encode_group_command(sent->second.command);
  if (payload.size() > group_limits::command_bytes)
    return ports_.reactor.post(
        guard_.guard([this, tag] { on_outcome(tag, {ErrorCode::message_too_large}); }));
  std::vector<queue::ClientCommand> commands;
  commands.emplace_back(queue::PartCommand{{key_, tag}, group_part_id, std::move(payload)});
  ports_.groups.submit(host, std::move(commands));
}

void GroupChannel::on_outcomes(std::span<const queue::CommandOutcome> outcomes) {
  const auto alive = guard_.watch();
  for (const auto& [origin, outcome] : outcomes)
    if (!alive.expired()) on_outcome(origin.tag, GroupOutcome::decode(outcome));
}

// A client that gives up a request closes its connection, which destroys this channel. A request
// that is still here is therefore newer than the write that it conflicts with, unless this node has
// been too slow to tell.
void GroupChannel::on_outcome(std::uint64_t tag, GroupOutcome outcome) {
  const auto found = sent_.find(tag);
  if (found == sent_.end()) return;
  Sent& sent = found->second;
  const bool is_conflict = outcome.error == write_conflict;
  check_for_delay(sent.deadline);
  if (is_conflict && ports_.reactor.now() >= stale_until_) {
    sent.command.seen = outcome.value;
    return submit(tag);
  }
  const auto alive = guard_.watch();
  const OnOutcome done = std::move(sent_.extract(found).mapped().done);
  done(is_conflict ? GroupOutcome{ErrorCode::coordinator_not_available} : outcome);
  if (is_conflict && !alive.expired() && on_stale_command) on_stale_command();
}

void GroupChannel::ask(GroupId host, std::string query, Milliseconds limit, OnAnswer done) {
  asked_.emplace(++last_tag_, Asked{std::move(done), ports_.reactor.now() + limit});
  begin_call();
  ports_.groups.ask(
      host, queue_group::PartQuery{group_part_id, Bytes(std::move(query))},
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
    if (!alive.expired()) on_outcome(tag, {ErrorCode::coordinator_not_available});
  for (const std::uint64_t tag : queries)
    if (!alive.expired()) on_answer(tag, std::nullopt);
}

}  // namespace warren::kafka
