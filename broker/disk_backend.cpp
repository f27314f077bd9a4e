#include "broker/disk_backend.h"

#include <future>
#include <utility>

#include "broker/runtime/system_clock.h"

namespace warren {

namespace {

// Nobody may be there to hear it.
constexpr Milliseconds farewell{500};
constexpr Milliseconds look_every{5};

// What `call` hands to its argument, on any thread.
template <typename Value = void>
std::future<Value> answer_to(auto call) {
  const auto told = std::make_shared<std::promise<Value>>();
  call([told](const auto&... value) { told->set_value(value...); });
  return told->get_future();
}

}  // namespace

DiskBackend::DiskBackend(service::BackendConfig config, const Store& store,
                         runtime::ReactorPool& reactors, peers::Wire& wire,
                         cluster::Standing& standing)
    : database_(store.database),
      standing_(standing),
      level_(store.database, store.read_pool),
      backend_(std::move(config), make_stores(store, reactors), wire, standing, level_),
      intakes_(backend_.lanes(), logs()) {}

std::vector<cluster::Lanes::Place> DiskBackend::make_stores(const Store& store,
                                                            runtime::ReactorPool& reactors) {
  std::vector<cluster::Lanes::Place> places;
  for (std::size_t i = 0; i < reactors.size(); ++i) {
    // The lane waits for what was read, or has become durable.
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
  return answer_to<Result<void>>([&](const auto& done) { backend_.load(of_lane, done); }).get();
}

Result<void> DiskBackend::start(const std::function<bool()>& keep_trying) {
  auto refusal = answer_to<Error>([this](const auto& refused) { backend_.start(refused); });
  while (runtime::boot_now() >= standing_.routes_until.load()) {
    if (!keep_trying()) return fail(ReplyCode::connection_forced, "stopped before it served");
    if (refusal.wait_for(look_every) == std::future_status::ready)
      return std::unexpected(refusal.get());
  }
  standing_.wait_for("");
  standing_.serving = true;
  return {};
}

void DiskBackend::hand_over(Milliseconds time_limit) {
  if (!standing_.serving) return;
  answer_to([&](const auto& done) { backend_.hand_over(time_limit, done); }).wait();
}

void DiskBackend::stop() {
  answer_to([this](const auto& done) { backend_.leave(done); }).wait_for(farewell);
  standing_.serving = false;
  answer_to([this](const auto& done) { backend_.stop(done); }).wait();
}

}  // namespace warren
