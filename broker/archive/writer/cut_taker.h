// CutTaker: finds a position in every group such that all of them held at one instant. Owned by the
// Coordinator, on the catalog's reactor. docs/internals/decisions/0074-the-archive.md.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <vector>

#include "broker/archive/config.h"
#include "broker/archive/format/names.h"
#include "broker/archive/writer/inbox.h"
#include "broker/archive/writer/queries.h"
#include "broker/archive/writer/witnesses.h"
#include "broker/base/done.h"
#include "broker/peers/wire.h"

namespace warren::archive {

struct Leader {
  NodeId node;
  std::uint64_t term = 0;
  std::uint64_t index = 0;  // the end of its log
};
using Leaders = std::vector<Leader>;  // by group

class CutTaker {
 public:
  // The errors of cut() for a hold that was too short, and for a history that the archive
  // contradicts.
  static constexpr ReplyCode too_slow = ReplyCode::resource_error;
  static constexpr ReplyCode diverged = ReplyCode::not_allowed;

  CutTaker(const Config& config, runtime::Scheduler& reactor, peers::Wire& wire)
      : config_(config), wire_(wire), hold_limit_(config.shortest_hold), inbox_(reactor) {}

  // Finds the leaders of the first groups, which have these voters, and pauses nobody.
  void survey(const proto::ArchiveSurveyRequest& request, std::vector<VoterDisks> groups,
              Done<Leaders> done);
  // The least time between the starts of two cuts. It keeps the holds to a small share of the
  // time, but is so short that one spoilt cut makes no gap.
  static BootTime rest_after(BootTime pause);
  BootTime next_cut_at() const { return next_cut_at_; }
  // Returns the same groups at an instant after this call.
  void cut(const proto::ReleaseCommitsRequest& request, const Leaders& surveyed,
           const Done<Leaders>& done);
  // Those that have answered the survey before the newest cut, or a later one.
  Witnesses witnesses() const;

 private:
  struct Round;
  struct Heard {
    Number survey = 0;
    proto::ArchiveWitness witness;
  };

  void on_released(const Round& round, const Done<Leaders>& done);

  const Config& config_;
  peers::Wire& wire_;
  Milliseconds hold_limit_;
  BootTime next_cut_at_{};
  Number surveyed_ = 0;  // the survey that has found leaders last
  std::map<NodeId, Heard> heard_;
  Inbox inbox_;
};

}  // namespace warren::archive
