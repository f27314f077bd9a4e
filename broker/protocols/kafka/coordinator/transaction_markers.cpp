#include "broker/protocols/kafka/coordinator/transaction_markers.h"

#include <memory>
#include <utility>

#include "broker/protocols/kafka/groups/group_part_id.h"
#include "broker/records/kafka/marker.h"

namespace warren::kafka {

void MarkerSender::send(const Markers& markers, std::function<void(bool)> done) {
  if (!key_) key_ = service::GroupKey(ports_.groups, this);
  const catalog::Snapshot& catalog = *ports_.definitions.catalog();
  const queue::Origin origin{key_.value(), ++last_tag_};
  const auto [producer_id, number] = markers.transaction;
  const auto batch = std::make_shared<const records::kafka::Marker>(records::kafka::make_marker(
      {static_cast<std::uint64_t>(producer_id), static_cast<std::uint16_t>(markers.epoch), number},
      markers.commits, ports_.reactor.wall_ms()));
  std::map<GroupId, std::vector<queue::ClientCommand>> by_group;
  std::size_t count = markers.groups.size();
  for (const QueueId id : markers.streams) {
    const catalog::QueueInfo* stream = catalog.queue(id);
    if (stream == nullptr) continue;
    queue::Publish publish;
    publish.origin = origin;
    publish.queues = {id};
    publish.persistent = true;
    publish.content = {.owner = batch, .body = batch->body, .native = batch->native};
    by_group[stream->group].emplace_back(std::move(publish));
    ++count;
  }
  const group_action::EndTransaction end{{producer_id, markers.epoch, number}, markers.commits};
  for (const GroupKey& group : markers.groups)
    by_group[host_of(catalog, group)].emplace_back(queue::PartCommand{
        origin, group_part_id, encode_group_command({group, end, 0, catalog.index()})});
  if (count == 0) return done(true);
  sent_.emplace(origin.tag, Sent{count, std::move(done)});
  for (auto& [group, commands] : by_group)
    ports_.groups.submit(group, std::move(commands));
}

// Only the catalog can tell that a stream is gone for good, so queue_gone needs another attempt.
void MarkerSender::on_outcomes(std::span<const queue::CommandOutcome> outcomes) {
  for (const auto& [origin, outcome] : outcomes) {
    const auto found = sent_.find(origin.tag);
    if (found == sent_.end()) continue;
    found->second.are_applied &= outcome.code == queue::OutcomeCode::ok;
    if (--found->second.undecided != 0) continue;
    const Sent sent = std::move(sent_.extract(found).mapped());
    sent.done(sent.are_applied);
  }
}

}  // namespace warren::kafka
