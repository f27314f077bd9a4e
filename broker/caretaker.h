// Caretaker: decides when this node's process begins anew or ends its work: when it has left, was
// forgotten, is told to join, or its cluster was recovered. Owned by Node. look() runs on the main
// thread, which may wait; calls from other threads are done by the next look.
#pragma once

#include <functional>
#include <mutex>
#include <vector>

#include "broker/cluster/founding.h"
#include "broker/cluster/lanes.h"
#include "broker/protocols/http/node_control.h"
#include "broker/secret_watch.h"

namespace warren {

class NodeAnswers;

enum class Fate : std::uint8_t { serves, begins_anew, retires };

class Caretaker final : public http::NodeControl {
 public:
  // All outlive it.
  struct Parts {
    const cluster::MemberConfig member;
    const DataFolder& folder;
    cluster::Founding& founding;
    cluster::Standing& standing;
    peers::Wire& wire;
    NodeAnswers& answers;
    std::function<Result<void>(bool)> set_drained;
  };

  Caretaker(Parts parts, peers::Guard& guard);
  // Once the store belongs to a cluster, and the lanes have loaded it.
  void on_loaded(cluster::Belonging belonging, const cluster::Lanes& lanes);
  Fate look();
  Fate fate() const { return fate_; }

  void set_drained(bool drained, Done<void> done) override;
  void join(std::string address, Done<void> done) override;
  void survey(Done<http::Losses> done) override;
  void recover(std::vector<NodeId> survivors, Done<void> done) override;

 private:
  void later(std::function<void()> task);
  template <typename Value>
  void as_member(Done<Value> done, std::function<void()> task);
  void look_at_cluster(const catalog::Roster& roster);
  void ask_whether_it_belongs(const catalog::Roster& roster);
  void on_probed(const proto::ProbeReply& reply);
  Result<void> join(const std::string& address, const std::optional<proto::ProbeReply>& reply);
  Result<std::string> plan_join(DataFolder::OldStore old, const proto::ProbeReply& reply) const;
  void order_recovery(catalog::Recover order, const Done<void>& done);
  bool take(const std::optional<catalog::Recover>& order);
  void retire(const std::string& why);

  const Parts with_;
  SecretWatch secret_;
  cluster::Belonging belonging_;
  const cluster::Lanes* lanes_ = nullptr;
  Fate fate_ = Fate::serves;
  BootTime look_at_{}, tell_at_ = never;
  bool joined_ = false;  // and in sync
  bool may_stop_ = false;
  std::mutex mutex_;
  std::vector<std::function<void()>> tasks_;
};

}  // namespace warren
