#include "broker/protocols/kafka/coordinator/group_worker.h"

#include <utility>
#include <vector>

#include "broker/protocols/kafka/coordinator/epoch_starts.h"
#include "broker/protocols/kafka/groups/group_part.h"
#include "broker/protocols/kafka/groups/group_part_id.h"
#include "broker/protocols/kafka/groups/group_watch.h"
#include "broker/service/backend/group_key.h"

namespace warren::kafka {

namespace {

// Leaders repeat their reports, so it ignores the outcomes.
class GroupWorker final : public service::PartWorker, private service::GroupSink {
 public:
  explicit GroupWorker(const Ports& ports)
      : groups_(ports.groups),
        epochs_({ports.reactor, ports.groups, ports.definitions}, ports.log) {}

  void on_node_catalog(const catalog::Snapshot& catalog) override { epochs_.on_catalog(catalog); }
  void on_node_stop() override { epochs_.stop(); }

  void take(GroupId source, std::any work) override {
    if (!key_) key_ = service::GroupKey(groups_, this);
    std::vector<queue::ClientCommand> commands;
    for (const GroupCommand& command : std::any_cast<GroupWorkDue&>(work))
      commands.emplace_back(queue::PartCommand{
          {key_.value(), ++last_tag_}, group_part_id, encode_group_command(command)});
    groups_.submit(source, std::move(commands));
  }

 private:
  void on_outcomes(std::span<const queue::CommandOutcome>) override {}

  service::Groups& groups_;
  RecoveryEpochs epochs_;
  service::GroupKey key_;
  std::uint64_t last_tag_ = 0;
};

}  // namespace

service::PartDefinition part_definition() {
  return {GroupPart::type(),
          [](const service::PartWorker::Ports& ports) -> std::unique_ptr<service::PartWorker> {
            return std::make_unique<GroupWorker>(ports);
          }};
}

}  // namespace warren::kafka
