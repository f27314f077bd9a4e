// QueueEditor: an operator who scans queues from any node, and deletes, cancels or delivers some of
// the messages that it finds. A complete scan must have shown every older message that is still in
// the queue.
#pragma once

#include <cstdint>
#include <map>
#include <set>
#include <utility>
#include <vector>

#include "broker/queue/admin/message_scan.h"
#include "tests/simulation/cluster.h"

namespace warren::simulation {

class QueueEditor {
 public:
  explicit QueueEditor(Cluster& cluster) : cluster_(cluster), world_(cluster.world) {}

  // It ignores the kinds of queue whose messages a scan or a change does not cover.
  void add(QueueId queue, GroupId group, QueueKind kind);
  void stop() { is_stopped_ = true; }

  // As in Users. Returns false if the channel is not this client's.
  bool on_outcome(std::uint64_t channel, std::uint64_t tag, queue::Outcome outcome);
  void on_node_lost(NodeId node);

 private:
  struct Scan {
    QueueId queue;
    GroupId group;
    queue::ScanScope scope = queue::ScanScope::all;
    queue::ScanCursor cursor;
    std::set<MessageId> seen;
    Term term;  // of the group, at the previous page
  };

  void step();
  void on_page(const queue::ScanPage& page);
  void check_complete();
  void change(const ChangeChecker::Place& place, Stamp due);

  Cluster& cluster_;
  World& world_;
  std::vector<std::pair<QueueId, GroupId>> queues_;
  std::uint64_t channel_ = 0;  // 0: not connected
  NodeId node_;
  Scan scan_;
  bool is_reading_ = false, is_stopped_ = false;
  std::uint64_t last_tag_ = 0;
  std::map<std::uint64_t, ChangeChecker::Place> undecided_;  // by tag
};

}  // namespace warren::simulation
