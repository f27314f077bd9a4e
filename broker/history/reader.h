// Reader: combines the archives of all nodes into samples at given times, and decides which of
// those times are known. Counters are summed over all runs, so they do not fall at a restart.
// Lengths come from the node that led the queue's group at that time. Pure: any thread. The
// collection must not change while the reader exists.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <span>
#include <string_view>
#include <utility>
#include <vector>

#include "broker/history/collection.h"
#include "broker/metrics/samples.h"

namespace warren::history {

struct QueueRef {
  QueueId id;
  GroupId group;  // its present one
};

struct ExchangeRef {
  VhostKey vhost;
  std::string_view name;
};

class Reader {
 public:
  using Samples = metrics::Samples;

  // The samples end with one at `moments.latest`, even if that is between two steps. `groups` are
  // all Raft groups that hold queues.
  Reader(const Collection& collection, const metrics::Moments& moments,
         std::span<const GroupId> groups);

  Samples cluster_lengths() const;
  Samples cluster_flow() const;
  Samples node_resources(NodeId node) const;
  Samples node_churn(NodeId node) const;

  // These return the samples of each object, in the same order.
  std::vector<Samples> vhost_lengths(std::span<const VhostKey> vhosts) const;
  std::vector<Samples> vhost_flows(std::span<const VhostKey> vhosts) const;
  std::vector<Samples> vhost_bytes(std::span<const VhostKey> vhosts) const;
  std::vector<Samples> queue_lengths(std::span<const QueueRef> queues) const;
  std::vector<Samples> queue_flows(std::span<const QueueRef> queues) const;
  std::vector<Samples> exchange_flows(std::span<const ExchangeRef> exchanges) const;

 private:
  using Coverages = std::vector<metrics::Coverage>;
  class Table;

  struct Run {
    const Archive* archive = nullptr;
    // After its clock was set back, a node's later runs replace this one where they overlap.
    std::vector<const Archive*> replacements;
    std::vector<std::size_t> times;  // the positions in times_ that it covers

    bool covers(Period at) const;
  };
  // The state of the cluster at one of the times.
  struct Moment {
    std::vector<NodeId> nodes;                 // those that took a sample
    std::map<GroupId, std::uint32_t> leaders;  // their number, if it is not 0
    std::uint64_t catalog_index = 0, queue_groups = 0;
    bool is_incomplete = false;

    bool has_leader(GroupId group) const;
    bool has_one_leader_each() const;
  };

  void read_moments(const Run& run, std::span<const GroupId> groups);
  // If `node` is set, these use only its runs.
  Coverages coverage_of(TrackKind track, NodeId node = {}) const;
  std::vector<Samples> counters(std::span<const Key> keys, std::size_t width,
                                NodeId node = {}) const;
  // If more than one node reports a value for an `exclusive` key, the value is unknown.
  std::vector<Samples> gauges(std::span<const Key> keys, std::size_t width, NodeId node = {},
                              bool exclusive = false) const;
  std::vector<Samples> vhost_counters(Series series, std::span<const VhostKey> vhosts,
                                      std::size_t width) const;
  // Sets the coverage of each known time that `condition` selects by its position.
  void exclude(Samples& samples, metrics::Coverage coverage,
               const std::function<bool(std::size_t)>& condition) const;
  void exclude_before(Samples& samples, std::uint64_t id) const;
  void exclude_incomplete(Samples& samples) const;
  void exclude_partial_sums(Samples& samples) const;
  void exclude_leaderless(std::vector<Samples>& samples, std::span<const QueueRef> queues,
                          bool keeps_nonzero) const;
  // Returns the changes of a series with one value: before the first time, up to each time, and
  // after the last.
  Table events(std::span<const Key> keys) const;

  Period latest_;
  std::vector<Period> times_;
  std::vector<Run> runs_;
  std::vector<Moment> moments_;  // for each time
};

}  // namespace warren::history
