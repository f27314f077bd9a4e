// LateGroups: the groups whose leader has not answered one of this connection's surveys in time.
// Requests do not wait for them, so a group without a quorum delays the other partitions only once.
// A part of the connection; lives on its reactor.
#pragma once

#include <map>

#include "broker/protocols/kafka/connection_context.h"
#include "broker/service/log/log.h"

namespace warren::kafka {

class LateGroups final : public ConnectionPart {
 public:
  explicit LateGroups(ConnectionContext& context) : log_(context.node().log()) {}
  ~LateGroups() override {
    for (const auto& [group, probe] : probes_)
      log_.cancel(probe);
  }
  LateGroups(const LateGroups&) = delete;
  LateGroups& operator=(const LateGroups&) = delete;

  bool contains(GroupId group) const { return probes_.contains(group); }
  // The group stays late until its quorum answers, or the log's time limit ends the question.
  void add(GroupId group) {
    if (contains(group)) return;
    probes_[group] =
        log_.survey({.group = group, .is_confirmed = true},
                    [this, group](const Result<service::LogExtents>&) { probes_.erase(group); });
  }

 private:
  service::Log& log_;
  std::map<GroupId, service::LogReadId> probes_;
};

}  // namespace warren::kafka
