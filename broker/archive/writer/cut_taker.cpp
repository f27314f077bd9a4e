#include "broker/archive/writer/cut_taker.h"

#include <fmt/format.h>

#include <algorithm>
#include <atomic>
#include <memory>
#include <set>
#include <utility>

namespace warren::archive {

namespace {

constexpr Milliseconds survey_time_limit{1000}, release_time_limit{6000};
constexpr int rest_per_pause = 20;
constexpr Milliseconds longest_rest{2000};

void add_leaders(Leaders& leaders, NodeId node, const Positions& positions) {
  for (const proto::GroupPosition& one : positions)
    if (one.group() < leaders.size() && one.term() > leaders[one.group()].term)
      leaders[one.group()] = {node, one.term(), one.index()};
}

Result<Leaders> if_complete(const Leaders& leaders) {
  const auto missing = std::ranges::find(leaders, NodeId(), &Leader::node);
  if (missing == leaders.end()) return leaders;
  return fail(ReplyCode::internal_error,
              fmt::format("group {} has no leader with a quorum, so no moment can be archived. Run "
                          "'warrenctl diagnose'",
                          missing - leaders.begin()));
}

bool has_majorities(const std::set<DiskId>& disks, const std::vector<VoterDisks>& groups) {
  return std::ranges::all_of(groups, [&](const VoterDisks& voters) {
    const auto found =
        std::ranges::count_if(voters, [&](DiskId disk) { return disks.contains(disk); });
    return std::cmp_greater(2 * found, voters.size());
  });
}

}  // namespace

struct CutTaker::Round {
  Number survey = 0;
  std::set<NodeId> nodes;
  std::atomic<std::size_t> unheld{0};  // any thread
  std::atomic<bool> has_expired{false};
  BootTime held_at{}, released_at{};
  std::size_t unreleased = 0;
  bool has_diverged = false;
  Leaders confirmed;
};

BootTime CutTaker::rest_after(BootTime pause) {
  return std::min<BootTime>(rest_per_pause * pause, longest_rest);
}

// Only a majority of a group's voters can show its rollback, so their answers are awaited too. A
// group that is being moved can work without that majority, so its absence is no failure.
void CutTaker::survey(const proto::ArchiveSurveyRequest& request, std::vector<VoterDisks> groups,
                      Done<Leaders> done) {
  struct Survey {
    Leaders leaders;
    std::vector<VoterDisks> groups;
    std::size_t unanswered;
    Done<Leaders> done;
    std::set<DiskId> witnesses{};
  };
  const std::vector<NodeId> nodes = wire_.responsive_nodes();
  Leaders unknown(groups.size());
  const auto survey = std::make_shared<Survey>(std::move(unknown), std::move(groups), nodes.size(),
                                               std::move(done));
  for (const NodeId node : nodes) {
    const auto on_reply = [this, survey, node, number = request.number()](
                              const std::optional<proto::ArchiveSurveyReply>& reply) {
      if (reply) {
        if (number > heard_[node].survey) heard_[node] = {number, reply->witness()};
        add_leaders(survey->leaders, node, reply->led());
        survey->witnesses.insert(DiskId(reply->witness().disk()));
      }
      const Result<Leaders> leaders = if_complete(survey->leaders);
      const bool is_enough = leaders && has_majorities(survey->witnesses, survey->groups);
      if ((--survey->unanswered > 0 && !is_enough) || !survey->done) return;
      if (leaders && !leaders->empty()) surveyed_ = number;
      std::exchange(survey->done, nullptr)(leaders);
    };
    wire_.ask<SurveyQuery>(node, request, survey_time_limit, inbox_.to(on_reply));
  }
}

// The instant of the cut is when the last hold is acknowledged. The release is sent from the thread
// that learns of it, because waiting for a busy reactor would lengthen the pause.
void CutTaker::cut(const proto::ReleaseCommitsRequest& request, const Leaders& surveyed,
                   const Done<Leaders>& done) {
  const auto round = std::make_shared<Round>();
  round->survey = surveyed_;
  for (const Leader& leader : surveyed)
    round->nodes.insert(leader.node);
  round->unheld = round->unreleased = round->nodes.size();
  round->confirmed.resize(surveyed.size());
  round->held_at = inbox_.reactor().now();
  const auto on_reply =
      inbox_.to([this, round, done](NodeId node, std::optional<proto::ReleaseCommitsReply> reply) {
        if (reply) add_leaders(round->confirmed, node, reply->confirmed());
        if (reply && reply->has_expired()) round->has_expired = true;
        round->has_diverged |= reply && reply->has_diverged();
        if (--round->unreleased == 0) on_released(*round, done);
      });
  const auto on_held = [&wire = wire_, &reactor = inbox_.reactor(), round, request,
                        on_reply](const auto& reply) {
    if (!reply) round->has_expired = true;
    if (--round->unheld != 0) return;
    round->released_at = reactor.now();
    for (const NodeId node : round->nodes)
      wire.ask<ReleaseQuery>(node, request, release_time_limit,
                             [node, on_reply](const auto& released) { on_reply(node, released); });
  };
  proto::HoldCommitsRequest hold;
  hold.set_number(request.number());
  hold.set_limit_ms(static_cast<std::uint32_t>(hold_limit_.count()));
  for (const NodeId node : round->nodes)
    wire_.ask<HoldQuery>(node, hold, hold_limit_, on_held);
}

void CutTaker::on_released(const Round& round, const Done<Leaders>& done) {
  next_cut_at_ = round.held_at +
                 rest_after(std::min<BootTime>(round.released_at - round.held_at, hold_limit_));
  // The limit falls slowly, so that a slow network spoils few cuts.
  hold_limit_ = std::clamp(round.has_expired ? 2 * hold_limit_ : hold_limit_ * 31 / 32,
                           config_.shortest_hold, config_.longest_hold);
  if (round.has_diverged) return done(fail(diverged, "the cluster's history is not the archive's"));
  if (round.has_expired)
    return done(fail(too_slow, fmt::format("the nodes do not answer within {} ms, so no moment can "
                                           "be archived. Check their load and the network",
                                           hold_limit_.count())));
  const Result<Leaders> leaders = if_complete(round.confirmed);
  if (leaders)
    std::erase_if(heard_, [&](const auto& one) { return one.second.survey < round.survey; });
  done(leaders);
}

Witnesses CutTaker::witnesses() const {
  Witnesses all;
  for (const auto& [node, heard] : heard_)
    *all.Add() = heard.witness;
  return all;
}

}  // namespace warren::archive
