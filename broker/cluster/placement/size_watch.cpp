#include "broker/cluster/placement/size_watch.h"

#include <utility>

#include "broker/cluster/lane/gather.h"
#include "broker/peers/ask_all.h"
#include "broker/peers/queries.h"
#include "broker/runtime/log.h"

namespace warren::cluster {

namespace {

constexpr Milliseconds sizes_timeout{3000};
// An estimate of what the log stores for a message besides its body.
constexpr std::uint64_t bytes_per_message = 64;

std::vector<proto::ReplicaSize> replica_sizes(Lane& lane) {
  std::vector<proto::ReplicaSize> rows;
  for (const raft::GroupId id : lane.groups().driver().groups()) {
    queue_group::QueueReplica* replica = lane.queues().find(GroupId(id.value));
    if (replica == nullptr) continue;
    proto::ReplicaSize& row = rows.emplace_back();
    row.set_group(id.value);
    row.set_size_bytes(replica_bytes(replica->state().machine()));
  }
  return rows;
}

std::vector<SizeSample> samples_of(const std::vector<proto::SizesReply>& replies) {
  std::vector<SizeSample> samples;
  for (const proto::SizesReply& reply : replies) {
    samples.push_back({NodeId(reply.node()), reply.disk_bytes() >> 20, reply.free_bytes() >> 20});
    for (const proto::ReplicaSize& row : reply.replicas())
      samples.back().replica_mib[GroupId(row.group())] = row.size_bytes() >> 20;
  }
  return samples;
}

}  // namespace

std::uint64_t replica_bytes(const queue::Machine& machine) {
  std::uint64_t bytes = 0;
  machine.for_each_queue([&bytes](const queue::QueueRecord& record) {
    bytes += record.messages.octets() + record.aside_octets() +
             record.messages.rows() * bytes_per_message;
  });
  return bytes;
}

SizeWatch::SizeWatch(const MemberConfig& config, NodeId self, const Lanes& lanes, peers::Wire& wire)
    : config_(config), self_(self), lanes_(lanes), wire_(wire), timer_(lane().reactor()) {}

void SizeWatch::start() {
  wire_.answers().on<peers::Sizes>([this](const auto&, const auto& respond) {
    gather<proto::ReplicaSize>(lanes_, replica_sizes, [this, respond](const auto& rows) {
      const DiskSpace space = config_.disk_space ? config_.disk_space() : DiskSpace();
      proto::SizesReply reply;
      reply.set_node(self_.value);
      reply.set_disk_bytes(space.total_bytes);
      reply.set_free_bytes(space.free_bytes);
      reply.mutable_replicas()->Add(rows.begin(), rows.end());
      respond(reply);
    });
  });
  timer_.start_every(config_.balance_patience / SizeFilter::rounds, [this] { collect(); });
}

void SizeWatch::collect() {
  if (!lane().catalog()->leads() || !lane().catalog()->catalog().allows(catalog::spread_level)) {
    filter_ = SizeFilter();
    return;
  }
  peers::ask_all<peers::Sizes>(wire_, {}, sizes_timeout, [this](const auto& replies) {
    lane().reactor().post([this, samples = samples_of(replies)] { on_samples(samples); });
  });
}

void SizeWatch::on_samples(const std::vector<SizeSample>& samples) {
  if (!timer_.is_active() || !lane().catalog()->leads()) return;
  auto changes = filter_.add(lane().catalog()->catalog().roster(), samples);
  if (!changes) return;
  for (const catalog::GroupSize& size : changes->groups)
    runtime::log_info("group {}: its replicas count as {} MiB each for balancing", size.group.value,
                      size.mib);
  lane().wake().catalog()->leader()->command(*std::move(changes), [](const auto*) {});
}

}  // namespace warren::cluster
