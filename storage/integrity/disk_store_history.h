// DiskStoreHistory: StoreHistory in the column family `identity`. Older versions ignore its keys,
// and their runs extend the last run that is recorded. Owned by the node; one thread at a time.
#pragma once

#include <cstdint>
#include <expected>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "storage/committer.h"
#include "storage/database.h"
#include "storage/integrity/store_history.h"

namespace warren::storage {

class DiskStoreHistory final : public StoreHistory {
 public:
  // Records the start of a run and syncs it. REQUIRES: called once each time the store is opened,
  // before any other write.
  static std::expected<std::unique_ptr<DiskStoreHistory>, OpenError> begin_run(
      Database& database, Committer& committer);

  std::span<const StorePosition> runs() override;
  void forget_runs(std::uint64_t lost_run) override;
  std::span<const StorePosition> forgotten_runs() const override { return forgotten_; }
  const std::map<std::uint32_t, PeerPosition>& peers() const override { return peers_; }
  std::optional<PeerPosition> peer(std::uint32_t node) const override;
  void remember(std::uint32_t node, const PeerPosition& peer) override;
  OwnHistory own() const override { return own_; }
  void set_own(const OwnHistory& own) override;
  void when_durable(std::function<void()> done) override;

 private:
  DiskStoreHistory(Database& database, Committer& committer)
      : database_(database), committer_(committer) {}

  bool load();
  void save_runs(const char* key, const std::vector<StorePosition>& runs);
  void put(std::string key, std::string value);

  Database& database_;
  Committer& committer_;
  std::vector<StorePosition> runs_, forgotten_;
  std::map<std::uint32_t, PeerPosition> peers_;
  OwnHistory own_;
  std::uint64_t own_writes_ = 0;  // since the position last advanced; one sequence number each
};

}  // namespace warren::storage
