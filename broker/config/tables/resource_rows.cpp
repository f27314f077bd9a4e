// The settings of memory and disk.
#include <fmt/format.h>

#include "broker/config/tables/rows.h"

namespace warren::config::tables {

namespace {

std::string assign_memory_share(S& s, Text, Text value) {
  const auto share = parse_factor(value);
  if (!share || *share == 0 || *share > 1)
    return fmt::format(
        "'{}' is not a fraction of the memory: use a number above 0 and at most 1, such as 0.4",
        value);
  s.memory_share = *share;
  return {};
}

}  // namespace

Rows resource_rows() {
  return {
      {"vm_memory_high_watermark.absolute", Unit::bytes, &S::memory_limit,
       "The resident memory above which publishers are blocked. It is at most 0.6 of the total "
       "memory. If unset, it grows from its default with the index of stored messages",
       64000000, any},
      {"vm_memory_high_watermark.relative", Unit::text, Assign(assign_memory_share),
       "The memory watermark as a fraction of the machine's or container's memory, such as 0.4", 0,
       any, "", ""},
      {"disk_free_limit.absolute", Unit::bytes, &S::disk_free_limit,
       "The free disk space below which publishers are blocked in the whole cluster. The minimum "
       "is an eighth of the disk, up to 512 MiB, because the store needs free space for "
       "compaction. A lower value, including the default 0, is raised to that minimum",
       0, any},
      {"disk_free_limit.relative", Unit::text,
       Assign([](S& s, Text, Text value) { return keep(s.disk_free_share, parse_factor(value)); }),
       "The free disk space limit as a multiple of the total memory, such as 1.5", 0, any, "", ""},
      {"total_memory_available_override_value", Unit::bytes, &S::total_memory,
       "The total memory on which the relative limits are based. 0 means the machine's or "
       "container's memory"},
      {"publish.window_bytes", Unit::bytes, &S::publish_window,
       "How much published data this node may have waiting for one Raft group. Above it, the node "
       "stops reading from the publishers",
       65536, 1073741824},
      {"publish.node_window_bytes", Unit::bytes, &S::publish_room,
       "How much published data this node may have waiting for all Raft groups together. It is "
       "divided evenly among the node's threads",
       1048576, 1073741824},
      {"publish.part_bytes", Unit::bytes, &S::publish_part,
       "Larger message bodies are split into parts of this size. Each part is one log entry", 4096,
       67108864},
      {"connection.window_bytes", Unit::bytes, &S::connection_window,
       "How much unsent data one connection may have. Above it, deliveries to the connection pause",
       65536, 1073741824},
      {"warren.compression", Unit::flag, &S::compression,
       "Whether messages that are published to durable queues through this node are compressed "
       "for replication and storage"},
      {"warren.entry_cache_bytes", Unit::bytes, &S::entry_cache,
       "The size of the cache for recent log entries of all Raft groups. Half is for followers, "
       "and half for consumers. If unset, it grows with the index of stored messages, up to 1 GiB",
       1048576, any},
      {"warren.snapshot_after_bytes", Unit::bytes, &S::snapshot_after,
       "A Raft group takes a snapshot at the latest when its log has grown by this much", 1048576,
       any},
      {"warren.snapshot_interval_ms", Unit::milliseconds, &S::snapshot_interval,
       "A Raft group also takes a snapshot after this time, if any message has been settled", 100,
       hour_ms},
      {"warren.cleaner_interval_ms", Unit::milliseconds, &S::cleaner_interval,
       "How soon a stream or queue that has changed is checked for cleaning and regrouping", 10,
       hour_ms},
      {"warren.cleaner_min_age_ms", Unit::milliseconds, &S::cleaner_min_age,
       "Younger records of a compacted topic are not cleaned, so consumers that keep up see every "
       "record. A topic's max.compaction.lag.ms can lower it. Younger messages of any stream or "
       "queue are not regrouped",
       0, 24 * hour_ms},
      {"warren.cleaner_memory_bytes", Unit::bytes, &S::cleaner_memory,
       "The size of the cleaner's map, at 25 bytes for each key, and at most a sixth of the memory "
       "limit. More keys take several passes",
       1024, 17179869184},
      {"warren.cleaner_bytes_per_second", Unit::bytes, &S::cleaner_bytes_per_second,
       "How fast the cleaner reads and writes", 1024, any},
  };
}

}  // namespace warren::config::tables
