#include "broker/protocols/mqtt/session/record_commands.h"

#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "broker/catalog/account_ids.h"
#include "broker/protocols/mqtt/session/mqtt_queues.h"
#include "broker/protocols/mqtt/state/mqtt_encoding.h"
#include "broker/service/audit/actions.h"
#include "broker/service/audit/audit_log.h"

namespace warren::mqtt {

std::uint64_t RecordCommands::key() {
  if (!key_) key_ = service::GroupKey(ports_.groups, &owner_);
  return key_.value();
}

void RecordCommands::send(GroupId group, const MqttOperation& operation, OnOutcome done) {
  submit(group, command_of(operation, {key(), ++last_tag_}), std::move(done));
}

void RecordCommands::send_to_part(GroupId group, std::string payload, OnOutcome done) {
  submit(group, queue::PartCommand{{key(), ++last_tag_}, mqtt_part_id, std::move(payload)},
         std::move(done));
}

void RecordCommands::submit(GroupId group, queue::ClientCommand command, OnOutcome done) {
  std::vector<queue::ClientCommand> commands;
  commands.push_back(std::move(command));
  if (done) waiting_.emplace(last_tag_, std::move(done));
  ports_.groups.submit(group, std::move(commands));
}

// The ids are read before the epoch is checked. A later session declares queues of the same names,
// but only after its connect, which makes the check fail.
void RecordCommands::discard_queues(const RecordAddress& record, std::function<void(bool)> done) {
  const std::function<void(bool)> finish = [this, record, done = std::move(done)](bool deleted) {
    if (!deleted) return done(false);
    send(record.group, record.operation(MqttAction::cleaned),
         [done](queue::Outcome outcome) { done(outcome.code == queue::OutcomeCode::ok); });
  };
  const std::vector<QueueId> queues =
      mqtt_session_queues(*ports_.definitions.catalog(), record.key.vhost, record.key.client_id);
  if (queues.empty()) return finish(true);
  // The queues of a new vhost with the same name belong to another MQTT session.
  if (!catalog::is_same_vhost(*ports_.definitions.catalog(), record.key.vhost, record.key.vhost_id))
    return finish(false);
  send(record.group, record.operation(MqttAction::check),
       [this, queues, finish](queue::Outcome outcome) {
         const bool has_ended = outcome.code == queue::OutcomeCode::ok &&
                                MqttStatus::from_value(outcome.value).must_discard;
         if (!has_ended) return finish(false);
         delete_all(queues, finish);
       });
}

// The queues are not sealed first, because the node of an exclusive queue may be unreachable.
void RecordCommands::delete_all(std::span<const QueueId> queues,
                                const std::function<void(bool)>& done) {
  struct Progress {
    std::size_t left = 0;
    bool succeeded = true;
  };
  const auto progress = std::make_shared<Progress>();
  for (const QueueId id : queues) {
    const catalog::QueueInfo* info = ports_.definitions.catalog()->queue(id);
    if (info == nullptr) continue;
    ++progress->left;
    ports_.definitions.define(
        catalog::DeleteQueue{id},
        [progress, done, alive = guard_.watch(),
         action = service::name_in_vhost("delete queue", info->name, info->vhost)](
            const Result<catalog::Outcome>& deleted) {
          if (deleted && deleted->queue)
            service::log_audit({}, action, "done, its MQTT session has ended");
          progress->succeeded &= deleted && !deleted->error;
          if (--progress->left == 0 && !alive.expired()) done(progress->succeeded);
        });
  }
  if (progress->left == 0) done(true);
}

void RecordCommands::on_outcomes(std::span<const queue::CommandOutcome> outcomes) {
  for (const auto& [origin, outcome] : outcomes)
    if (const auto found = waiting_.extract(origin.tag)) found.mapped()(outcome);
}

void RecordCommands::close(std::function<void()> done) {
  guard_.cut();
  waiting_.clear();
  key();  // only an open key calls `done`
  key_.close([done = std::move(done)](const Result<void>&) {
    if (done) done();
  });
}

}  // namespace warren::mqtt
