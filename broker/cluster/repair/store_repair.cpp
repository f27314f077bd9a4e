#include "broker/cluster/repair/store_repair.h"

#include <future>
#include <string>
#include <utility>

#include "broker/peers/failure_queries.h"
#include "broker/runtime/log.h"

namespace warren::cluster {

namespace {
constexpr std::chrono::seconds log_interval{60};  // RocksDB retries a compaction every second
constexpr Milliseconds part_time_limit{5000};
constexpr Milliseconds first_audit_delay{5000};

// It blocks, even on a reactor: an entry that needs a page of an index cannot be applied in steps.
// The caller checks the copy against the page's summary.
std::optional<std::string> fetch_snapshot_part(peers::Wire& wire, raft::GroupId group,
                                               const std::string& key) {
  proto::GroupRequest request;
  request.set_group(group.value);
  request.set_data(key);
  const std::vector<NodeId> nodes = wire.responsive_nodes();
  for (std::size_t i = 1; i < nodes.size(); ++i) {
    const auto copy = std::make_shared<std::promise<std::string>>();
    wire.ask<peers::FetchSnapshotPart>(
        nodes[i], request, part_time_limit,
        [copy](const auto& reply) { copy->set_value(reply ? reply->data() : ""); });
    if (std::string bytes = copy->get_future().get(); !bytes.empty()) return bytes;
  }
  return std::nullopt;
}

}  // namespace

StoreRepair::StoreRepair(const Parts& parts)
    : database_(parts.database),
      lanes_(parts.lanes),
      scrubber_(parts.lanes.at(0).reactor(), parts.read_pool),
      state_repair_(parts.lanes.at(0).reactor(), parts.read_pool) {
  for (std::size_t i = 0; i < lanes_.size(); ++i) {
    repairs_.push_back(std::make_unique<EntryRepair>(lanes_.at(i), *parts.stores[i], parts.wire,
                                                     parts.node_status,
                                                     storage::damage_counts(database_)));
    audits_.push_back(std::make_unique<EntryAudit>(
        lanes_.at(i), parts.stores[i]->group_log(), parts.read_pool,
        database_.directory() + "/warren-audit-" + std::to_string(i),
        [this](const storage::Damage& damage) { storage::report_damage(database_, damage); }));
  }
  for (const auto& store : parts.stores)
    store->set_spare_parts(std::bind_front(fetch_snapshot_part, std::ref(parts.wire)));
  parts.wire.answers().on<peers::FetchSnapshotPart>(
      [&pool = parts.read_pool](const auto& request, const auto& respond) {
        pool.submit([request, respond](storage::Database& database) {
          proto::GroupReply reply;
          reply.set_data(
              storage::read_snapshot_part(database, raft::GroupId(request.group()), request.data())
                  .value_or(""));
          respond(reply);
        });
      });
  storage::watch_damage(database_, std::bind_front(&StoreRepair::on_damage, this));
  parts.wire.answers().on<peers::FetchEntry>([this](const auto& request, const auto& respond) {
    const std::size_t lane = lanes_.index_of(GroupId(request.group()));
    lanes_.at(lane).reactor().post([=, this] { repairs_[lane]->answer(request, respond); });
  });
}

StoreRepair::~StoreRepair() {
  storage::watch_damage(database_, nullptr);
}

void StoreRepair::start_scrub() {
  lanes_.at(0).reactor().post([this] { scrubber_.start(); });
  start_audits(first_audit_delay);
}

void StoreRepair::start_audits(Milliseconds delay) {
  for (std::size_t i = 0; i < lanes_.size(); ++i)
    lanes_.at(i).reactor().post([this, i, delay] { audits_[i]->start(delay); });
}

void StoreRepair::on_damage(const storage::Damage& damage) {
  if (damage.index == raft::Index())
    return lanes_.at(0).reactor().post([this, text = damage.text] { on_unknown_damage(text); });
  const std::size_t lane = lanes_.index_of(GroupId(damage.group.value));
  lanes_.at(lane).reactor().post([this, lane, damage] { repairs_[lane]->on_damage(damage); });
}

void StoreRepair::on_unknown_damage(const std::string& text) {
  if (const std::string file = storage::file_named_in(text); file.ends_with(".sst"))
    state_repair_.on_damage(file);
  const BootTime now = lanes_.at(0).reactor().now();
  if (now < quiet_until_) return;
  quiet_until_ = now + log_interval;
  runtime::log_error(
      "the store in {} is damaged ({}). Entries are repaired from other replicas, and tables of "
      "snapshots from memory, but other tables (.sst) cannot be. If this message repeats, wait "
      "until all other nodes are in sync, then stop this node and start it with an empty data "
      "directory. A single node must have its queues moved to a new one",
      database_.directory(), text);
  scrubber_.hurry();
  if (storage::file_named_in(text).ends_with(".sst")) start_audits({});
}

}  // namespace warren::cluster
