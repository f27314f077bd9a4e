// MemberDefinitions: implements Definitions on the node's cluster member, for one reactor. It
// reports a definition as done only once this reactor routes with it. Lives on that reactor.
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <vector>

#include "broker/cluster/membership/node_status.h"
#include "broker/service/topology/deletions.h"

namespace warren::service {

class MemberDefinitions final : public Definitions {
 public:
  // To cluster::Member::define, from any thread.
  using Define = std::function<void(catalog::Command, Done<catalog::Outcome>)>;

  MemberDefinitions(runtime::Scheduler& reactor, const cluster::NodeStatus& node_status,
                    Groups& groups, Define define, Milliseconds time_limit);

  NodeId self() const override { return node_status_.self; }
  const std::shared_ptr<const catalog::Snapshot>& catalog() const override { return catalog_; }
  bool may_route() const override { return reactor_.now() < node_status_.routes_until.load(); }
  void when_routable(std::function<void()> resume) override;
  void define(catalog::Command command, Done<catalog::Outcome> done) override;
  void delete_queue(QueueId queue, bool if_unused, bool if_empty,
                    Done<std::uint64_t> done) override {
    deletions_.start({{}, queue, if_unused, if_empty}, std::move(done));
  }
  void auto_delete_queue(QueueId queue, Done<std::uint64_t> done) override;
  void report_to(const Watchers& watchers) override { watchers_ = watchers; }

  void on_catalog(std::shared_ptr<const catalog::Snapshot> catalog);
  void on_routable();
  void on_sealed(QueueId queue);
  void on_unused(QueueId queue, bool if_expired);

 private:
  struct Topology {
    BootTime deadline;
    Done<catalog::Outcome> done;
    catalog::Outcome outcome{};
  };

  void on_defined(std::uint64_t number, const Result<catalog::Outcome>& result);
  Done<catalog::Outcome> counted(const catalog::Command& command, Done<catalog::Outcome> done);
  void watch();
  void look();

  runtime::Scheduler& reactor_;
  const cluster::NodeStatus& node_status_;
  const Define define_;
  const Milliseconds time_limit_;
  std::shared_ptr<const catalog::Snapshot> catalog_ = std::make_shared<const catalog::Snapshot>();
  std::uint64_t last_number_ = 0;
  std::map<std::uint64_t, Topology> undecided_;
  std::multimap<CatalogIndex, Topology> unapplied_;
  std::vector<std::function<void()>> unroutable_;
  runtime::Timer timer_;
  Deletions deletions_;
  Watchers watchers_;  // null: nobody watches
};

}  // namespace warren::service
