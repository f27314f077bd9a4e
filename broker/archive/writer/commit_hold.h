// CommitHold: one lane's part in a cut. It holds the commits of the groups that the lane leads, and
// afterwards confirms their positions. Lives on the lane's reactor.
#pragma once

#include <functional>
#include <vector>

#include "broker/archive/config.h"
#include "broker/archive/format/names.h"
#include "broker/archive/writer/queries.h"
#include "broker/cluster/lane/lane.h"
#include "broker/runtime/timer.h"

namespace warren::archive {

// The ends of the logs of the groups that the lane leads.
std::vector<proto::GroupPosition> led_positions(cluster::Lane& lane);

class CommitHold {
 public:
  using Confirmed = std::function<void(const proto::ReleaseCommitsReply&)>;

  CommitHold(const Config& config, cluster::Lane& lane)
      : config_(config), lane_(lane), timer_(lane.reactor()) {}

  void hold(Number number, Milliseconds limit);
  void release(const proto::ReleaseCommitsRequest& request, Confirmed done);
  void stop();

 private:
  void end_hold();
  void await_commits();
  void confirm();
  void on_confirmed(const proto::GroupPosition& position, bool leads);
  bool still_leads(const proto::GroupPosition& position) const;
  bool contradicts_archive(std::uint32_t group) const;
  void finish();

  const Config& config_;
  cluster::Lane& lane_;
  runtime::Timer timer_;
  Number number_ = 0;
  bool is_holding_ = false;
  BootTime since_{};  // of the hold, and then of the release
  std::vector<proto::GroupPosition> held_;
  Positions recorded_;
  std::size_t unconfirmed_ = 0;
  proto::ReleaseCommitsReply reply_;
  Confirmed done_;
};

}  // namespace warren::archive
