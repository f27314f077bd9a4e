// RollbackGuard: learns from other nodes whether this node's store was rolled back, for example by
// restoring a VM snapshot, and if so makes its replicas abstain. It sits between the wire and the
// lanes; its state lives on the catalog's lane.
//
// Each node sends its store's position to its peers once a second, and they record it. After a
// start, Raft messages from a peer are held back until that peer has returned its record, so this
// node never votes for a peer that knows of the rollback. The reply also carries the peer's records
// of all other nodes. If these show a fork (position_records.h), the logs here are protected before
// that peer can overwrite them, without waiting for any node that is down.
#pragma once

#include <array>
#include <atomic>
#include <map>
#include <vector>

#include "broker/cluster/lane/lanes.h"
#include "broker/cluster/repair/position_records.h"
#include "broker/runtime/timer.h"
#include "storage/integrity/store_history.h"

namespace warren::cluster {

class RollbackGuard final : public peers::Receiver {
 public:
  // All parts must outlive the RollbackGuard.
  struct Parts {
    Lanes& lanes;
    peers::Wire& wire;
    NodeStatus& node_status;
    storage::StoreHistory& history;
  };

  RollbackGuard(DiskId disk, Parts parts);

  // Any thread. REQUIRES: the lanes have loaded their groups, and have not started yet.
  void start();
  void stop();

  void receive(std::vector<raft::Message> messages) override;
  void receive(NodeId from, session::ToHosts messages) override;
  void receive(NodeId from, session::ToClients messages) override;
  void on_peer(NodeId node, peers::PeerEvent event) override;

 private:
  using Position = storage::StorePosition;
  struct Peer {
    bool admitted = false;
    bool diverged = false;           // according to its last reply
    bool busy = false;               // a request is in flight, or its reply is being processed
    Position offered;                // the last position sent to the peer
    Position told;                   // what the peer has recorded of the current run
    Position checked;                // the peer's last reply that was processed
    std::uint64_t told_version = 0;  // the records_.version() that the peer has
    // Values of events_ at the peer's last reply, and at the first Raft activity with it since it
    // was admitted.
    std::uint64_t answered_at = 0, active_at = 0;
    std::vector<raft::Message> held;
  };
  struct Request {
    Position position;
    Position offered_before;
    std::uint64_t version = 0;
    bool wants_known = false;
  };

  runtime::Scheduler& reactor() const { return with_.lanes.of(catalog_group_id).reactor(); }
  void tick();
  void hold(NodeId from, std::vector<raft::Message> messages);
  void admit(NodeId node);
  void pass(NodeId from, std::vector<raft::Message> messages);
  void tell_all();
  void tell(NodeId node);
  void on_answer(NodeId node, const Request& request, const storage::PeerPosition& record);
  void on_silence(NodeId node);
  void abstain(NodeId witness, const storage::PeerPosition& lost,
               const std::function<void()>& done);
  void compare(NodeId node, const storage::PeerPosition& record);
  void protect_logs();
  void review_protection();

  const Parts with_;
  PositionRecords records_;
  runtime::Timer timer_;
  bool runs_ = false;
  std::map<NodeId, Peer> peers_;
  std::uint64_t events_ = 0;            // a logical clock that orders events
  std::uint64_t protected_at_ = 0;      // events_ at the last protect_logs()
  std::size_t unsynced_rollbacks_ = 0;  // noticed, but the new run number is not durable yet
  // Admitted nodes with which this node has been active, indexed by node id modulo the size, so
  // that their messages pass without a post.
  std::array<std::atomic<std::uint32_t>, 64> admitted_{};
};

}  // namespace warren::cluster
