#include "broker/archive/writer/commit_hold.h"

#include <algorithm>
#include <utility>

namespace warren::archive {

namespace {
constexpr Milliseconds commit_poll_period{5}, confirmation_time_limit{2500};
}  // namespace

std::vector<proto::GroupPosition> led_positions(cluster::Lane& lane) {
  std::vector<proto::GroupPosition> positions;
  const raft::Driver& driver = lane.groups().driver();
  for (const raft::GroupId group : driver.groups())
    if (const raft::Status status = driver.status(group); status.is_leader)
      positions.push_back(group_position(group.value, status.last.value, status.term.value));
  return positions;
}

// A repeated request must not move the positions, which the coordinator may have been promised.
void CommitHold::hold(Number number, Milliseconds limit) {
  if (number <= number_) return;
  stop();
  number_ = number;
  held_ = led_positions(lane_.wake());
  for (const proto::GroupPosition& position : held_)
    lane_.groups().driver().hold_commits(raft::GroupId(position.group()));
  is_holding_ = true;
  since_ = lane_.reactor().now();
  timer_.start(limit, [this] { end_hold(); });
}

void CommitHold::end_hold() {
  if (!std::exchange(is_holding_, false)) return;
  raft::Driver& driver = lane_.wake().groups().driver();
  for (const proto::GroupPosition& position : held_)
    driver.release_commits(raft::GroupId(position.group()));
  if (config_.on_pause && !held_.empty()) config_.on_pause(lane_.reactor().now() - since_);
}

void CommitHold::release(const proto::ReleaseCommitsRequest& request, Confirmed done) {
  if (request.number() != number_ || !is_holding_) {
    number_ = std::max(number_, request.number());  // its hold may still be on the way
    proto::ReleaseCommitsReply expired;
    expired.set_has_expired(true);
    return done(expired);
  }
  end_hold();
  done_ = std::move(done);
  recorded_ = request.recorded();
  since_ = lane_.reactor().now();
  await_commits();
}

bool CommitHold::still_leads(const proto::GroupPosition& position) const {
  const auto status = lane_.groups().status(GroupId(position.group()));
  return status && status->is_leader && status->term.value == position.term();
}

void CommitHold::await_commits() {
  std::erase_if(held_, [this](const auto& position) { return !still_leads(position); });
  const auto is_committed = [this](const proto::GroupPosition& position) {
    return lane_.groups().status(GroupId(position.group()))->commit.value >= position.index();
  };
  if (std::ranges::all_of(held_, is_committed)) return confirm();
  if (lane_.reactor().now() - since_ > confirmation_time_limit) return finish();
  timer_.start(commit_poll_period, [this] { await_commits(); });
}

// A leader that was deposed without knowing it has held nothing back.
void CommitHold::confirm() {
  timer_.start(confirmation_time_limit, [this] { finish(); });
  unconfirmed_ = held_.size();
  if (held_.empty()) return finish();
  for (const proto::GroupPosition& position : std::exchange(held_, {}))
    lane_.wake().groups().confirm_lead(GroupId(position.group()),
                                       [this, position, number = number_](bool leads) {
                                         if (number == number_ && done_)
                                           on_confirmed(position, leads);
                                       });
}

void CommitHold::on_confirmed(const proto::GroupPosition& position, bool leads) {
  if (leads && still_leads(position)) {
    *reply_.add_confirmed() = position;
    if (contradicts_archive(position.group())) reply_.set_has_diverged(true);
  }
  if (--unconfirmed_ == 0) finish();
}

// A confirmed leader has every committed entry, unless the cluster's disks went back in time.
bool CommitHold::contradicts_archive(std::uint32_t group) const {
  const auto archived = std::ranges::find(recorded_, group, &proto::GroupPosition::group);
  if (archived == recorded_.end()) return false;
  const raft::Index index(archived->index());
  const auto term = lane_.groups().store().log().term(raft::GroupId(group), index);
  return lane_.groups().status(GroupId(group))->last < index ||
         (term && archived->term() != 0 && term->value != archived->term());
}

void CommitHold::finish() {
  timer_.cancel();
  const proto::ReleaseCommitsReply reply = std::exchange(reply_, {});
  if (done_) std::exchange(done_, nullptr)(reply);
}

void CommitHold::stop() {
  end_hold();
  finish();
}

}  // namespace warren::archive
