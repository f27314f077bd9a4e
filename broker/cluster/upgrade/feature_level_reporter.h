// FeatureLevelReporter: one node's part in raising the cluster's feature level
// (feature_level_coordinator.h). In its lease requests it reports the level that it supports and
// the level that its store requires, and forwards operators' requests. It marks the store when the
// leader asks. Pure except for LevelStore; one thread at a time, on the catalog's reactor. Owned by
// Member.
#pragma once

#include <functional>
#include <optional>
#include <vector>

#include "broker/base/clock.h"
#include "broker/base/result.h"
#include "broker/catalog/commands/command.h"
#include "broker/catalog/snapshot.h"
#include "proto/cluster.pb.h"

namespace warren::cluster {

using catalog::Level;

// The store's record of which versions may use it. No call waits for the disk.
class LevelStore {
 public:
  virtual ~LevelStore() = default;
  virtual Level marked() const = 0;        // versions below this level refuse the store
  virtual void mark(Level level) = 0;      // asynchronous; requested again if it fails
  virtual std::chrono::seconds age() = 0;  // at startup: time since an older version used the store
  virtual void keep_age(std::chrono::seconds age) = 0;  // saves it for the next start
};

class FeatureLevelReporter {
 public:
  using Done = std::function<void(Result<catalog::Outcome>)>;

  // `store` must outlive this object.
  FeatureLevelReporter(LevelStore& store, BootTime now);

  // Handles an operator's request to enable `level`. `done` runs once every node may write that
  // level's formats, or with the reason why not.
  void enable(Level level, Done done, BootTime now);

  // Returns true if there is something to report before the next lease renewal is due.
  bool has_update() const { return has_update_ || store_.marked() != told_; }
  void say(proto::LeaseRequest& request, BootTime now);
  void hear(const proto::LeaseReply& reply, BootTime now);
  void on_catalog(const catalog::Snapshot& catalog);
  void tick(BootTime now);
  void stop();  // fails all pending requests

 private:
  struct Wish {
    Level level;
    BootTime deadline;
    Done done;
    std::optional<BootTime> blocked_since;
  };
  std::chrono::seconds age(BootTime now) const;
  void on_blocked(const std::string& why, BootTime now);

  LevelStore& store_;
  const BootTime began_;
  const std::chrono::seconds age_before_;
  BootTime age_kept_;
  Level told_;
  Level level_ = catalog::released_level;  // the catalog's level
  bool has_update_ = false;
  std::vector<Wish> wishes_;
};

}  // namespace warren::cluster
