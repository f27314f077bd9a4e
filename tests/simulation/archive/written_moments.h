// WrittenMoments: every moment whose record has reached the bucket, and the checks of their cuts,
// their gaps and their retention.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <tuple>
#include <vector>

#include "broker/archive/restore/restore.h"
#include "tests/simulation/archive/committed_logs.h"
#include "tests/simulation/archive/sim_bucket.h"

namespace warren::simulation {

struct WrittenMoment {
  archive::Moment moment;
  std::string record_name;
  Clock clock;           // of the coordinator, which gave the moment its time
  bool is_late = false;  // a later record was there first
};

class WrittenMoments {
 public:
  WrittenMoments(World& world, SimBucket& bucket, const CommittedLogs& logs, Milliseconds keep)
      : world_(world), bucket_(bucket), logs_(logs), keep_(keep) {}

  // Returns the last moment of that object. Null if it has none, or if that is not kept.
  const WrittenMoment* on_created(const SimBucket::Sender& sender, const std::string& name);
  void on_deleted(const SimBucket::Sender& sender, const std::vector<std::string>& names);

  // Those that must be restorable, oldest first.
  std::vector<const WrittenMoment*> kept() const;
  const WrittenMoment* newest() const { return all_.empty() ? nullptr : &all_.rbegin()->second; }
  // archive::find_moment() must return that moment for its time.
  void check_lookup(const WrittenMoment& written);

 private:
  // A timeline, a record's number, and a place in that record.
  using Place = std::tuple<std::string, std::uint64_t, int>;
  using Moments = std::map<Place, WrittenMoment>;

  BootTime first_change_after(const archive::Moment& moment) const;
  void check_cut(const WrittenMoment& written);
  void check_gap(const WrittenMoment& before, const WrittenMoment& after);
  bool is_expired(Moments::const_iterator at, std::uint64_t before_ms) const;
  bool is_kept(Moments::const_iterator at) const;

  World& world_;
  SimBucket& bucket_;
  const CommittedLogs& logs_;
  const Milliseconds keep_;
  Moments all_;
  std::uint64_t pruned_before_ms_ = 0;
};

}  // namespace warren::simulation
