// Caretaker: decides when this node's process begins anew or ends its work: when it has left, was
// forgotten, is told to join, reset or stop, or its cluster was recovered. Owned by Node. look()
// runs on the main thread, which may wait; calls from other threads are done by the next look.
#pragma once

#include <atomic>
#include <functional>
#include <memory>
#include <mutex>
#include <vector>

#include "broker/cluster/founding.h"
#include "broker/cluster/lanes.h"
#include "broker/protocols/http/node_control.h"
#include "broker/secret_watch.h"

namespace warren {

class NodeAnswers;
class ResourceWatch;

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
    const std::shared_ptr<ResourceWatch>& resources;  // null until the node serves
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

  void obey(http::NodeOrder order, Done<void> done) override;
  void set_limits(http::ResourceLimits limits, Done<http::ResourceLimits> done) override;
  http::NodeFacts facts() const override;

 private:
  // By stop_app. A reset node keeps its store until it is started, or told to join.
  enum class Pause : std::uint8_t { none, stopped, reset };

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
  Result<void> obey(http::NodeOrder order);
  Result<void> set_drained(bool drained);
  Result<void> set_suspended(bool suspended);
  Result<void> reset();
  bool call_off_reset();  // where it is alone no more
  void begin_anew();

  const Parts with_;
  SecretWatch secret_;
  cluster::Belonging belonging_;
  const cluster::Lanes* lanes_ = nullptr;
  std::atomic<Fate> fate_ = Fate::serves;
  std::atomic<Pause> pause_ = Pause::none;
  std::atomic<bool> suspended_ = false;  // its listeners
  BootTime look_at_{}, tell_at_ = never;
  bool joined_ = false;  // and in sync
  bool may_stop_ = false;
  std::mutex mutex_;
  std::vector<std::function<void()>> tasks_;
};

}  // namespace warren
