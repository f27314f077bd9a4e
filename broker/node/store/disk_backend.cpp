#include "broker/node/store/disk_backend.h"

#include <future>
#include <string>
#include <utility>

#include "broker/catalog/level_table.h"
#include "broker/cluster/catch_up/catch_up_watch.h"
#include "broker/cluster/repair/store_repair.h"
#include "broker/runtime/log.h"
#include "broker/runtime/system_clock.h"

namespace warren {

namespace {

// Short, because no other node may be left to receive the notice.
constexpr Milliseconds leave_timeout{500};
constexpr Milliseconds backend_poll_period{5};
// A start that takes longer logs each step that it waits for.
constexpr Milliseconds slow_start{1000};

// Returns a future of the value that `call` passes to its callback, on any thread.
template <typename Value = void>
std::future<Value> future_of(auto call) {
  const auto told = std::make_shared<std::promise<Value>>();
  call([told](const auto&... value) { told->set_value(value...); });
  return told->get_future();
}

// NodeStatus has each catalog a moment before the lanes do.
void await_catalog_on_all_lanes(cluster::Lanes& lanes) {
  future_of([&lanes](const auto& done) {
    lanes.of(catalog_group_id).reactor().post([&lanes, done] {
      lanes.for_each([](auto&, auto&) {}, done);
    });
  }).wait();
}

}  // namespace

DiskBackend::DiskBackend(service::BackendConfig config, const Store& store,
                         runtime::ReactorPool& reactors, peers::Wire& wire,
                         cluster::NodeStatus& node_status)
    : database_(store.database),
      cache_bytes_(store.cache_bytes),
      memtables_(store.read_pool),
      status_(node_status),
      level_(store.database, store.read_pool),
      backend_(std::move(config), make_stores(store, reactors), wire, node_status, level_),
      intakes_(backend_.lanes(), logs()),
      catch_up_(std::make_unique<cluster::CatchUpWatch>(
          cluster::CatchUpWatch::Parts{backend_.lanes(), wire, node_status, intakes_})),
      repair_(std::make_unique<cluster::StoreRepair>(cluster::StoreRepair::Parts{
          store.database, store.read_pool, stores_, backend_.lanes(), wire, node_status})) {}

DiskBackend::~DiskBackend() = default;

std::vector<cluster::Lanes::Place> DiskBackend::make_stores(const Store& store,
                                                            runtime::ReactorPool& reactors) {
  std::vector<cluster::Lanes::Place> places;
  for (std::size_t i = 0; i < reactors.size(); ++i) {
    // The lane is waiting for completed reads and for writes that have become durable.
    const auto post = [this, &reactor = reactors.at(i), i](std::function<void()> task) {
      reactor.post([this, i, task = std::move(task)] {
        task();
        backend_.lanes().at(i).wake();
      });
    };
    const auto written = [this, i](std::uint64_t number) {
      backend_.lanes().at(i).wake().groups().driver().on_written(number);
    };
    stores_.push_back(std::make_unique<raft_group::DiskGroupStore>(
        store.database, store.committer, store.read_pool, post, written,
        store.cache_bytes / reactors.size()));
    places.push_back({&reactors.at(i), stores_.back().get()});
  }
  return places;
}

std::vector<storage::GroupLog*> DiskBackend::logs() const {
  std::vector<storage::GroupLog*> all;
  for (const auto& store : stores_)
    all.push_back(&store->group_log());
  return all;
}

void DiskBackend::reduce_caches(bool reduced) {
  if (reduced == has_reduced_caches()) return;
  memtables_.set_reduced(reduced);
  resize_caches();
}

void DiskBackend::grow_caches(std::size_t added_bytes) {
  added_cache_bytes_ = added_bytes;
  resize_caches();
}

void DiskBackend::resize_caches() {
  const std::size_t divisor = has_reduced_caches() ? 4 : 1, added = added_cache_bytes_ / 2;
  for (std::size_t i = 0; i < stores_.size(); ++i)
    backend_.lanes().at(i).reactor().post([this, i, divisor, added] {
      backend_.lanes().at(i).resize_cache(added, divisor);
      stores_[i]->group_log().set_cache_bytes((cache_bytes_ + added) / stores_.size() / divisor);
    });
}

Result<void> DiskBackend::load() {
  const auto ids = storage::GroupLog::stored_groups(database_);
  if (!ids) return fail(ReplyCode::internal_error, storage::text_of(ids.error()));
  const auto of_lane = [&](std::size_t lane) -> Result<std::vector<raft::StoredGroup>> {
    std::vector<raft::StoredGroup> groups;
    for (raft::GroupId id : *ids) {
      if (backend_.lanes().index_of(GroupId(id.value)) != lane) continue;
      auto loaded = stores_[lane]->group_log().load(id);
      if (!loaded) return fail(ReplyCode::internal_error, storage::text_of(loaded.error()));
      groups.push_back(*std::move(loaded));
    }
    return groups;
  };
  return future_of<Result<void>>([&](const auto& done) { backend_.load(of_lane, done); }).get();
}

Result<void> DiskBackend::start(const std::function<bool()>& keep_trying) {
  auto refusal = future_of<Error>([this](const auto& refused) { backend_.start(refused); });
  catch_up_->start();
  const BootTime slow_from = runtime::boot_now() + slow_start;
  std::string logged;
  while (true) {
    if (runtime::boot_now() < status_.routes_until.load()) {
      if (const auto catalog = status_.catalog();
          catalog && catalog->allows(catalog::minimum_level))
        break;
      status_.wait_for(
          "waiting for the cluster to finalize an earlier upgrade. If nodes still run the previous "
          "release, start or remove those that are down",
          cluster::NodeStatus::Wait::normal_step);
    }
    if (!keep_trying())
      return fail(ReplyCode::connection_forced, "stopped before the start was complete");
    if (refusal.wait_for(backend_poll_period) == std::future_status::ready)
      return std::unexpected(refusal.get());
    if (const std::string step = status_.waiting_for();
        runtime::boot_now() >= slow_from && !step.empty() && std::exchange(logged, step) != step)
      runtime::log_info("{}", step);
  }
  await_catalog_on_all_lanes(backend_.lanes());
  status_.wait_for("");
  status_.serving = true;
  repair_->start_scrub();
  return {};
}

void DiskBackend::hand_over(Milliseconds time_limit) {
  if (!status_.serving) return;
  future_of([&](const auto& done) { backend_.hand_over(time_limit, done); }).wait();
}

void DiskBackend::pause_consumers() {
  constexpr Milliseconds time_limit{500};
  if (!status_.serving) return;
  future_of([this](const auto& done) { backend_.pause_consumers(done); }).wait_for(time_limit);
}

void DiskBackend::stop() {
  catch_up_->stop();
  future_of([this](const auto& done) { backend_.leave(done); }).wait_for(leave_timeout);
  status_.serving = false;
  future_of([this](const auto& done) { backend_.stop(done); }).wait();
}

}  // namespace warren
