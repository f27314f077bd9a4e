// SimTransfer: the leader's end of one snapshot stream. It takes the same steps as
// peers::SnapshotTransfer, but each is an event, so that anything can happen between two of them.
// Its SimWire owns it.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>

#include "broker/peers/wire.h"
#include "tests/simulation/catch_up/sim_install.h"
#include "tests/simulation/sim_store.h"
#include "tests/simulation/world.h"

namespace warren::simulation {

class SimTransfer : public std::enable_shared_from_this<SimTransfer> {
 public:
  // `ended` must drop the transfer.
  SimTransfer(Cluster& cluster, NodeId self, peers::SnapshotJob job, std::function<void()> ended);
  ~SimTransfer();

  void start();

 private:
  using Step = std::function<void()>;

  void later(std::uint64_t us, Step step);
  void ask(std::function<void(peers::SnapshotSource&)> question, Step then);
  const GroupDisk& disk() const;
  NodeId target() const { return NodeId(job_.to.node); }
  void open();
  void stage_entries();
  void send_entries(raft::Index limit, const Step& then);
  void send_batch(Step then);
  void send_state();
  void send(SimPart part, Step then);
  std::uint64_t disturb();
  void watch();
  void finish(bool is_installed);

  Cluster& cluster_;
  World& world_;
  const NodeId self_;
  const peers::SnapshotJob job_;
  const std::function<void()> ended_;
  std::optional<peers::SnapshotSource::Start> start_;
  peers::SnapshotSource::Window window_;
  std::optional<raft::SnapshotMeta> snapshot_;  // set once its state is being sent
  raft::Index sent_;  // the follower has, or was sent, all live entries up to here
  std::optional<BootTime> log_kept_since_;
  std::weak_ptr<SimInstall> install_;  // expires when the follower crashes
  BootTime sent_at_{}, arrives_at_{};  // of the last part
};

}  // namespace warren::simulation
