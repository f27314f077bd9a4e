// WillSender: publishes due wills. The transaction that publishes a will also removes it from its
// record, so any number of senders may try. A failed attempt is just dropped, because the leader
// reports the will again. Owned by an MqttWorker; lives on its reactor.
// docs/internals/decisions/0028-mqtt-sessions.md.
#pragma once

#include <cstddef>
#include <memory>
#include <set>
#include <utility>
#include <vector>

#include "broker/protocols/mqtt/session/record_commands.h"
#include "broker/protocols/mqtt/session/will.h"

namespace warren::mqtt {

class WillSender {
 public:
  explicit WillSender(const MqttPorts& ports) : ports_(ports) {}

  // Ignores the wills that it is already sending, and those that it has no room for.
  void take(GroupId source, std::vector<DueWill> wills);

 private:
  struct Batch {
    GroupId source;
    std::vector<DueWill> wills;
    service::GroupCommands commands;
    std::size_t bytes = 0;
  };
  using SharedBatch = std::shared_ptr<Batch>;

  void add(SharedBatch& batch, GroupId source, DueWill will,
           const service::GroupCommands& publishes);
  std::vector<DueWill> release(Batch& batch);
  void commit_when_writable(const SharedBatch& batch, std::size_t first_group);
  void on_result(Batch& batch, const service::CommitResult& result);

  const MqttPorts& ports_;
  std::set<std::pair<GroupId, MqttEpoch>> sending_;
  std::size_t bytes_ = 0;
};

}  // namespace warren::mqtt
