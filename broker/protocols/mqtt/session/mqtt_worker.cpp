#include "broker/protocols/mqtt/session/mqtt_worker.h"

#include <cstddef>
#include <optional>

#include "broker/protocols/mqtt/state/fence_payloads.h"
#include "broker/protocols/mqtt/state/mqtt_part.h"

namespace warren::mqtt {

namespace {

// Sessions that expire together must not delay clients' declarations for long.
constexpr std::size_t max_session_cleanups = 1024;
// A leader reports a takeover after each change of its record, and then once a second. Only the
// first report and those repetitions need a notice.
constexpr Milliseconds takeover_notice_pause{800};

}  // namespace

service::PartDefinition part_definition() {
  return {MqttPart::type(),
          [](const service::PartWorker::Ports& ports) -> std::unique_ptr<service::PartWorker> {
            return std::make_unique<MqttWorker>(MqttPorts{
                ports.reactor, ports.groups, ports.definitions, nullptr, &ports.interceptor});
          }};
}

void MqttWorker::take(GroupId source, std::any report) {
  auto work = std::any_cast<MqttWorkDue>(std::move(report));
  for (const auto& takeover : work.takeovers)
    notify(source, takeover);
  wills_.take(source, std::move(work.wills));
  for (auto& ended : work.ended)
    clean_up({source, std::move(ended.key), ended.epoch});
  for (MqttSessionKey& vhost : work.deleted_vhosts)
    commands_.send(source, {MqttAction::drop_vhost, std::move(vhost)}, nullptr);
  lift_in_catalog(source, std::move(work.catalog_fences));
  lift_in_group(source, work.store_fences);
}

// The notice is a direct reply without content; see MqttSession::on_reply().
void MqttWorker::notify(GroupId source, const MqttWorkDue::Takeover& takeover) {
  const std::pair id(source, takeover.epoch);
  if (!notifying_.insert(id).second) return;
  const peers::ReplyAddress address{takeover.owner.session, takeover.owner.key,
                                    takeover.epoch.value};
  ports_.groups.reply({address, std::nullopt}, [this, id](bool) {
    notified_.push_back(id);
    if (notice_pause_.is_active()) return;
    notice_pause_.start(takeover_notice_pause, [this] {
      for (const auto& answered : std::exchange(notified_, {}))
        notifying_.erase(answered);
    });
  });
}

void MqttWorker::clean_up(const RecordAddress& record) {
  if (!ports_.definitions.may_route() || cleaning_.size() >= max_session_cleanups) return;
  const std::pair id(record.group, record.epoch);
  if (cleaning_.insert(id).second)
    commands_.discard_queues(record, [this, id](bool) { cleaning_.erase(id); });
}

void MqttWorker::lift_in_catalog(GroupId source, std::vector<queue::ConnectionId> fences) {
  if (fences.empty() || !lifting_in_catalog_.insert(source).second) return;
  ports_.definitions.define(
      catalog::ChangeMqttFences{.lifted = std::move(fences)},
      [this, source](const Result<catalog::Outcome>&) { lifting_in_catalog_.erase(source); });
}

void MqttWorker::lift_in_group(GroupId source, const std::vector<queue::ConnectionId>& fences) {
  if (fences.empty() || !lifting_in_group_.insert(source).second) return;
  commands_.send_to_part(source, mqtt_lift_command(fences),
                         [this, source](queue::Outcome) { lifting_in_group_.erase(source); });
}

}  // namespace warren::mqtt
