// Backend: all that stands behind Groups and Definitions on one node. It builds the lanes, the
// member and the registrar, and connects them; the node runs it over threads, RocksDB and gRPC, and
// the simulation over its own. Any thread: every call only posts, and `done` comes on a reactor.
#pragma once

#include <functional>
#include <memory>
#include <vector>

#include "broker/cluster/member.h"
#include "broker/cluster/registrar.h"
#include "broker/service/reply_carrier.h"

namespace warren::service {

struct BackendConfig {
  cluster::MemberConfig member;
  cluster::Belonging belonging;
  cluster::LaneConfig lanes;      // the node's number and disk are filled in
  std::uint64_t keys_before = 0;  // as LaneGroups::Shared has it
};

class Backend {
 public:
  // All that is given outlives it. It is destroyed after the reactors have stopped.
  Backend(BackendConfig config, std::span<const cluster::Lanes::Place> places, peers::Wire& wire,
          cluster::Standing& standing, cluster::LevelStore& levels);

  cluster::Lanes& lanes() { return lanes_; }
  Groups& groups(std::size_t reactor) { return outlets_[reactor]->groups(); }
  Definitions& definitions(std::size_t reactor) { return outlets_[reactor]->definitions(); }

  // Each lane adds the groups that `load` finds for it, on its own reactor. An error: damage.
  using Load = std::function<Result<std::vector<raft::StoredGroup>>(std::size_t lane)>;
  void load(const Load& load, Done<void> done);
  // As cluster::Member has them.
  void start(std::function<void(Error)> refused);
  void leave(std::function<void()> done);
  void describe();
  // Gives the groups led here leaders elsewhere, while all is served.
  void hand_over(Milliseconds time_limit, std::function<void()> done);
  void stop(const std::function<void()>& done);

 private:
  cluster::Lanes::Events events();
  Result<void> load_lane(std::size_t index, const Load& load);
  void when_decided(GroupId group, std::function<void()> done);
  void to_member(runtime::Task task) {
    lanes_.of(catalog_group_id).reactor().post(std::move(task));
  }

  const BackendConfig config_;
  cluster::Lanes lanes_;
  cluster::Member member_;
  cluster::Registrar registrar_;
  std::vector<std::unique_ptr<ReactorOutlet>> outlets_;
  ReplyCarrier replies_;
  LaneGroups::Shared shared_;
};

}  // namespace warren::service
