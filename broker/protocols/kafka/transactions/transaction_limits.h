// The bounds of Kafka's transaction coordinator. All replicas must use the same values.
#pragma once

#include <cstddef>
#include <cstdint>

namespace warren::kafka::transaction_limits {

constexpr std::size_t id_bytes = 1024;
// The memory of a Raft group that any vhost's transactional ids may take: about 30,000 of them.
constexpr std::size_t shared_bytes = 16u << 20;
// Once that is taken, each vhost still gets this much for ids, and as much for participants.
constexpr std::size_t guaranteed_bytes = 1u << 20;
// The memory of all that one Raft group hosts, including those guarantees.
constexpr std::size_t host_bytes = 24u << 20;
// Of one transaction: 32,768 partitions. Each of its commands visits them all.
constexpr std::size_t participant_bytes = 512u << 10;
// For how long an id must be idle before a new one may replace it in a full vhost. The first
// applies until its second transaction.
constexpr std::uint64_t single_use_idle_ms = 3'600'000, reused_idle_ms = 86'400'000;
// Below the minute after which clients give up a commit.
constexpr std::uint32_t hold_ms = 30'000;

}  // namespace warren::kafka::transaction_limits
