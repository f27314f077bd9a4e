// The bounds of Kafka's groups. All replicas must use the same values.
#pragma once

#include <cstddef>
#include <cstdint>

namespace warren::kafka::group_limits {

// Of a group's name, an instance id, a protocol and a protocol type.
constexpr std::size_t name_bytes = 1024;
// Including pending ones. Each join visits all members.
constexpr std::size_t members = 4096;
constexpr std::size_t protocols = 32;  // of one member
// That the members of KIP-848 subscribe to. Each heartbeat visits them all.
constexpr std::size_t partitions = 100'000;
// The metadata and assignments of a group. They reach its leading member in one response.
constexpr std::size_t membership_bytes = 8u << 20;
constexpr std::size_t offset_metadata_bytes = 4096;  // Kafka's default
constexpr std::size_t command_bytes = 4u << 20;
// The memory of a Raft group that any vhost's groups may take. It is enough for 130,000 offsets.
constexpr std::size_t shared_bytes = 16u << 20;
// Once that is taken, each vhost still gets this much for members, and as much for offsets.
constexpr std::size_t guaranteed_bytes = 1u << 20;
// The memory of all groups that one Raft group hosts, including those guarantees.
constexpr std::size_t host_bytes = 24u << 20;

// For a group that no Kafka client has used yet.
constexpr std::uint64_t default_retention_ms = 7 * 24 * 3'600'000ull;

}  // namespace warren::kafka::group_limits
