// LevelMember: one node's part in the rise of the cluster's level (level_keeper.h): says in its
// lease requests what it can read and what its store asks of a program, marks the store when the
// leader asks for it, and carries an operator's wish. Pure but for LevelStore; one at a time, on
// the catalog's reactor. Owned by Member.
#pragma once

#include <functional>
#include <vector>

#include "broker/base/clock.h"
#include "broker/base/result.h"
#include "broker/catalog/command.h"
#include "broker/catalog/snapshot.h"
#include "proto/cluster.pb.h"

namespace warren::cluster {

using catalog::Level;

// What the store says of programs. Nothing here waits for the disk.
class LevelStore {
 public:
  virtual ~LevelStore() = default;
  virtual Level marked() const = 0;        // older programs refuse the store
  virtual void mark(Level level) = 0;      // soon; where it fails it is asked for again
  virtual std::chrono::seconds age() = 0;  // at the start: so long no older program had the store
  virtual void keep_age(std::chrono::seconds age) = 0;  // for the next start
};

class LevelMember {
 public:
  using Done = std::function<void(Result<catalog::Outcome>)>;

  // `store` outlives this.
  LevelMember(LevelStore& store, BootTime now);

  // An operator wants what that level brings. `done`: every node may write it, or why not.
  void enable(Level level, Done done, BootTime now);

  // There is something to say before the next renewal of the lease is due.
  bool has_news() const { return has_news_ || store_.marked() != told_; }
  void say(proto::LeaseRequest& request, BootTime now);
  void hear(const proto::LeaseReply& reply);
  void on_catalog(const catalog::Snapshot& catalog);
  void tick(BootTime now);
  void stop();  // all who wait are answered

 private:
  struct Wish {
    Level level;
    BootTime deadline;
    Done done;
  };
  std::chrono::seconds age(BootTime now) const;
  void refuse(const std::string& why);

  LevelStore& store_;
  const BootTime began_;
  const std::chrono::seconds age_before_;
  BootTime age_kept_;
  Level told_;
  Level level_ = catalog::released_level;  // the catalog's
  bool has_news_ = false;
  std::vector<Wish> wishes_;
};

}  // namespace warren::cluster
