// SimHistory: storage::StoreHistory for a simulated node. Its position counts the synced operations
// of all the node's disks. It outlives the node's processes.
#pragma once

#include <algorithm>
#include <deque>
#include <map>
#include <memory>
#include <optional>
#include <vector>

#include "storage/integrity/store_history.h"
#include "tests/simulation/sim_store.h"

namespace warren::simulation {

class SimHistory final : public storage::StoreHistory {
 public:
  // What a copy of the node's data holds of it.
  struct Records {
    std::vector<storage::StorePosition> runs;
    std::map<std::uint32_t, storage::PeerPosition> peers;
    storage::OwnHistory own;
    std::vector<storage::StorePosition> forgotten;
  };

  explicit SimHistory(std::deque<SimStore>& stores) : stores_(stores) {}

  void begin_run(std::uint64_t id) {
    const storage::StorePosition last =
        records_.runs.empty() ? storage::StorePosition() : runs().back();
    records_.runs.push_back({last.run + 1, id, last.sequence});
    counted_ = synced();
  }
  // As DiskStoreHistory::begin_run does for a store that has lost writes.
  void restart_after_loss() {
    if (records_.runs.empty()) return;
    const storage::StorePosition last = runs().back();
    records_.forgotten.insert(records_.forgotten.end(), records_.runs.begin(), records_.runs.end());
    records_.runs = {{.run = storage::first_run_after(last.run), .sequence = last.sequence}};
  }
  Records records() {
    Records stored = durable_.value_or(records_);
    if (!stored.runs.empty()) stored.runs.back().sequence = sequence();
    return stored;
  }
  std::uint64_t sequence() { return records_.runs.empty() ? 0 : runs().back().sequence; }
  void put_back(Records records) {
    records_ = std::move(records);
    durable_.reset();
    counted_ = synced();
  }
  bool has_unsynced_run() const { return durable_.has_value(); }
  bool is_unsynced(const storage::StorePosition& position) const {
    return durable_ && position.run_id == records_.runs.back().run_id;
  }
  // Undoes a renumbering that was not durable yet, and all later writes.
  void crash() { put_back(records()); }

  std::span<const storage::StorePosition> runs() override {
    const std::uint64_t now = synced();
    records_.runs.back().sequence += now - std::exchange(counted_, now);
    return records_.runs;
  }
  void forget_runs(std::uint64_t lost_run) override {
    const storage::StorePosition current = runs().back();
    const storage::StorePosition next{storage::first_run_after(std::max(lost_run, current.run)),
                                      current.run_id + (1ULL << 32), current.sequence};
    // Like the real store, renumber immediately. The change is durable only after earlier writes.
    if (!durable_) durable_ = records_;
    records_.forgotten.insert(records_.forgotten.end(), records_.runs.begin(), records_.runs.end());
    records_.runs = {next};
    when_durable([this, written = records_] {
      durable_ = written;
      if (records_.runs.back().run == written.runs.back().run) durable_.reset();
    });
  }
  std::span<const storage::StorePosition> forgotten_runs() const override {
    return records_.forgotten;
  }
  const std::map<std::uint32_t, storage::PeerPosition>& peers() const override {
    return records_.peers;
  }
  storage::OwnHistory own() const override { return records_.own; }
  void set_own(const storage::OwnHistory& own) override { records_.own = own; }
  std::optional<storage::PeerPosition> peer(std::uint32_t node) const override {
    const auto found = records_.peers.find(node);
    return found == records_.peers.end() ? std::nullopt : std::optional(found->second);
  }
  void remember(std::uint32_t node, const storage::PeerPosition& peer) override {
    records_.peers[node] = peer;
  }
  void when_durable(std::function<void()> done) override {
    const auto left = std::make_shared<std::size_t>(stores_.size());
    for (SimStore& store : stores_)
      store.when_durable([left, done] {
        if (--*left == 0) done();
      });
  }

 private:
  std::uint64_t synced() const {
    std::uint64_t sum = 0;
    for (const SimStore& store : stores_)
      sum += store.synced();
    return sum;
  }

  std::deque<SimStore>& stores_;
  Records records_;
  // What is on disk while a renumbering waits for its sync; at other times, records_ is. The
  // renumbering waits for every lane's disk, so unlike in the real store a later write to one lane
  // can be durable before it.
  std::optional<Records> durable_;
  std::uint64_t counted_ = 0;
};

}  // namespace warren::simulation
