#include <fmt/format.h>

#include <algorithm>
#include <cstdint>
#include <optional>

#include "broker/protocols/prometheus/families.h"

namespace warren::prometheus {

namespace {

using enum Type;
using Group = GroupReading;

constexpr double ns_a_second = 1e9;

double seconds(BootTime time) {
  return static_cast<double>(time.count()) / ns_a_second;
}

// RabbitMQ has a Raft group for each queue, and labels groups without a queue by their module.
void label_as_ra(Text& text, const Group& group) {
  if (group.id == catalog_group_id)
    text.label("module", "catalog").label("ra_system", "coordination");
  else
    text.label("module", fmt::format("group_{}", group.id.value))
        .label("ra_system", "quorum_queues");
}

void label_group(Text& text, const Group& group) {
  text.label("group", fmt::to_string(group.id.value));
}

void label_replica(Text& text, const ReplicaReading& replica) {
  text.label("group", fmt::to_string(replica.group.value)).label("replica", replica.node);
}

// Each metric has its RabbitMQ 4.2 name and its earlier name, which older dashboards query.
void add_ra(Page& page, const std::vector<Group>& groups) {
  const auto add = [&](const Metric& metric, std::string_view former_name, Type former_type,
                       double (*value)(const Group&)) {
    page.add_each(groups, label_as_ra,
                  {{metric, value}, {{former_name, former_type, metric.help}, value}});
  };
  add({"rabbitmq_raft_term", counter, "Current Raft term of the group"}, "rabbitmq_raft_term_total",
      counter, number<&Group::term>);
  add({"rabbitmq_raft_commit_index", counter, "Index of the last entry known to be committed"},
      "rabbitmq_raft_log_commit_index", gauge, number<&Group::commit>);
  add({"rabbitmq_raft_last_written_index", counter,
       "Index of the last entry written to this node's disk"},
      "rabbitmq_raft_log_last_written_index", gauge, number<&Group::written>);
  add({"rabbitmq_raft_last_applied", gauge, "Index of the last entry applied on this node"},
      "rabbitmq_raft_log_last_applied_index", gauge, number<&Group::applied>);
  add({"rabbitmq_raft_snapshot_index", counter, "Index of the last entry in this node's snapshot"},
      "rabbitmq_raft_log_snapshot_index", gauge, number<&Group::snapshot>);
  add({"rabbitmq_raft_commit_latency_seconds", gauge,
       "Commit latency of the leader's last entry; 0 on a follower"},
      "rabbitmq_raft_entry_commit_latency_seconds", gauge,
      [](const Group& group) { return seconds(group.last_commit_time); });
  BootTime longest{};
  for (const Group& group : groups)
    if (group.id != catalog_group_id) longest = std::max(longest, group.last_commit_time);
  page.add_samples(
      {"rabbitmq_raft_max_commit_latency_seconds", gauge,
       "Highest commit latency among the queue groups that this node leads"},
      [longest](Text& text) { text.label("ra_system", "quorum_queues").sample(seconds(longest)); });
}

void add_groups(Page& page, const Readings& readings) {
  page.add_each(
      readings.groups, label_group,
      {{{"warren_raft_leader", gauge, "1 if this node leads the group"}, number<&Group::leads>},
       {{"warren_raft_replica_suspended", gauge, "1 if this node's replica cannot apply its log"},
        number<&Group::is_suspended>},
       {{"warren_raft_elections_total", counter,
         "Leader elections seen by this node (terms with a known leader)"},
        number<&Group::elections>},
       {{"warren_raft_last_majority_age_seconds", gauge,
         "Time since a quorum answered this leader, or since this follower heard from a leader"},
        [](const Group& group) { return seconds(group.since_majority); }}});
  page.add_each(readings.replicas, label_replica,
                {{{"warren_raft_replica_lag_entries", gauge,
                   "Committed entries not yet on the replica's disk, as reported by the leader"},
                  number<&ReplicaReading::lag>},
                 {{"warren_raft_replica_up", gauge,
                   "1 if the replica answered the leader within two election timeouts"},
                  number<&ReplicaReading::up>}});
  page.add_rows({"warren_raft_commit_duration_seconds", histogram,
                 "Time from proposing an entry to applying it, while this node led the group"},
                readings.groups.size(), [&groups = readings.groups](Text& text, std::size_t row) {
                  label_group(text, groups[row]);
                  text.histogram(groups[row].commit_times_ns, ns_a_second);
                });
}

void add_catch_up(Page& page, const inspect::CatchUpState& state) {
  const auto add = [&page](const Metric& metric, std::optional<std::uint64_t> estimate) {
    page.add_samples(metric, [estimate](Text& text) {
      if (estimate) text.sample(static_cast<double>(*estimate));
    });
  };
  add({"warren_catch_up_remaining_bytes", gauge,
       "Estimate of the data that this node's replicas still lack; absent if unknown"},
      state.remaining_bytes);
  add({"warren_catch_up_remaining_seconds", gauge,
       "Estimate of the time until this node's replicas are in sync; absent if unknown"},
      state.remaining_seconds);
}

void add_store(Page& page, const StoreReading& store) {
  const metrics::Syncs& syncs = store.syncs;
  if (page.begin_family("node_persister_metrics")) {
    const auto count = static_cast<double>(syncs.times_ns.count());
    page.add({"rabbitmq_io_write_ops_total", counter, "Writes to the store's log"}, count);
    page.add({"rabbitmq_io_write_bytes_total", counter, "Bytes written to the store's log"},
             static_cast<double>(syncs.bytes.sum()));
    page.add({"rabbitmq_io_sync_ops_total", counter, "Syncs of the store's log"}, count);
    page.add({"rabbitmq_io_sync_time_seconds_total", counter,
              "Time spent writing and syncing the store's log"},
             static_cast<double>(syncs.times_ns.sum()) / ns_a_second);
  }
  if (!page.begin_family("store_metrics")) return;
  page.add_samples({"warren_store_fsync_duration_seconds", histogram,
                    "Time to write and sync one batch, which all groups share"},
                   [&syncs](Text& text) { text.histogram(syncs.times_ns, ns_a_second); });
  page.add_samples({"warren_store_batch_entries", histogram, "Raft entries per synced batch"},
                   [&syncs](Text& text) { text.histogram(syncs.entries); });
  page.add_samples({"warren_store_batch_bytes", histogram, "Bytes per synced batch"},
                   [&syncs](Text& text) { text.histogram(syncs.bytes); });
  page.add({"warren_store_write_age_seconds", gauge,
            "Age of the disk write in progress; 0 if there is none"},
           seconds(store.write_age));
  page.add({"warren_store_scrubbed_bytes_total", counter,
            "Bytes read by the background check for damage (scrub)"},
           static_cast<double>(store.scrubbed_bytes));
  page.add({"warren_store_damaged_files_total", counter,
            "Store files found damaged or missing, each counted once"},
           static_cast<double>(store.damaged_files));
  page.add(
      {"warren_store_repaired_entries_total", counter, "Damaged Raft entries that were repaired"},
      static_cast<double>(store.repaired_entries));
}

}  // namespace

void add_replication_families(Page& page, const Readings& readings) {
  if (page.begin_family("ra_metrics")) {
    add_ra(page, readings.groups);
    add_groups(page, readings);
    add_catch_up(page, readings.catch_up);
  }
  add_store(page, readings.store);
}

}  // namespace warren::prometheus
