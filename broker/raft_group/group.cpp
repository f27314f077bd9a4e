#include "broker/raft_group/group.h"

#include <algorithm>
#include <utility>
#include <variant>

#include "broker/base/check.h"

namespace warren::raft_group {

namespace {

constexpr std::size_t max_early_messages = 4096;
constexpr Milliseconds raft_tick_time{10};
constexpr Milliseconds held_report_lifetime{2000};

Milliseconds heartbeat_interval(const raft::Config& config) {
  return config.heartbeat_ticks * raft_tick_time;
}

// A leader whose heartbeats take longer than an election timeout does not stay the leader.
Milliseconds longest_lease(const GroupConfig& config) {
  return std::min(config.lease_limit, config.raft.election_min_ticks * raft_tick_time);
}

// Two heartbeats of a resting group, and two more to learn of a commit and to apply it.
Milliseconds longest_lag(const raft::Config& config) {
  return 2 * (std::max(config.rest_ticks, config.heartbeat_ticks) + config.heartbeat_ticks) *
         raft_tick_time;
}

}  // namespace

Group::Group(GroupId id, const GroupContext& context, bool abstains, BootTime now)
    : id_(id.value),
      context_(context),
      replica_(context.make_replica(id, *this)),
      snapshots_(
          id_, context.config.snapshots, context.store, replica_,
          [this] {
            const raft::Driver& driver = context_.driver;
            LogReaders readers{status_.is_leader, driver.progress(id_), driver.groups().size()};
            // Raft reports no progress for a member that abstains.
            for (raft::MemberProgress& one : readers.followers)
              if (one.match == raft::Index() && !one.in_snapshot)
                one.match = held_by(one.member).value_or(raft::Index());
            return readers;
          },
          now),
      rounds_(2 * heartbeat_interval(context.config.raft), longest_lease(context.config)),
      leases_(longest_lease(context.config), now),
      reports_(2 * heartbeat_interval(context.config.raft) +
               context.config.raft.rest_ticks * raft_tick_time),
      suspension_(id, context.config.failures.get()),
      meter_(now),
      lag_(longest_lag(context.config.raft)) {
  status_.abstaining = abstains;
}

Result<void> Group::load(const raft::StoredGroup& stored, BootTime now) {
  suspension_.set_stored_last(stored.last);
  if (stored.snapshot) {
    const Step step{stored.snapshot->index, stored.snapshot->term, true};
    Result<void> restored;
    if (suspension_.is_blocked(step))
      suspension_.begin(step);
    else
      suspension_.attempt(
          step, [&] { return (restored = snapshots_.restore(*stored.snapshot)).has_value(); });
    if (!restored) {
      if (stored.snapshot->configuration.voters.size() == 1) return restored;
      snapshots_.reset(raft::Index());
      suspension_.begin(step, restored.error().text);
    }
  }
  time_ = GroupTime(replica_.state().stamp(), context_.store.kept_time(id_),
                    context_.config.boot_id, now);
  return {};
}

void Group::apply(std::span<const raft::Entry> entries, BootTime now) {
  // Raft writes its commit index only with the next entry. A node that restarts without a quorum
  // must not admit a user whom the last entry has deleted.
  if (id_.value == catalog_group_id.value && !entries.empty())
    context_.store.keep_commit(id_, entries.back().index);
  for (const raft::Entry& entry : entries) {
    if (installing_ == Install::empty_state) break;
    if (entry.kind == raft::EntryKind::no_op) no_op_term_ = entry.term;
    if (entry.bytes().starts_with(reset_marker) && installing_ == Install::none)
      reset(entry, now);
    else if (is_suspended())
      suspension_.on_ignored(entry);
    else
      apply_entry(entry, now);
  }
  if (!is_suspended()) finish_applying(now);
}

void Group::apply_entry(const raft::Entry& entry, BootTime now) {
  const Step step{entry.index, entry.term};
  // The entry is from an earlier process, so it precedes any no-op with which this one could lead.
  if (suspension_.is_blocked(step)) {
    finish_applying(now);
    suspension_.begin(step);
    return stop_leading();
  }
  suspension_.attempt(step, [&] {
    if (context_.config.observe) context_.config.observe(GroupId(id_.value), entry);
    const Result<void> done = replica_.apply(entry);
    // This version cannot read a committed entry. Continuing would make the replica diverge.
    CHECK(done.has_value(), "group {} entry {}: {}", id_.value, entry.index.value,
          done.error().text);
    return true;
  });
  if (suspend_if_damaged()) return;
  snapshots_.on_entry(entry);
  meter_.on_applied(entry.index, now);
  meter_.on_entry_size(raft::uncompressed_size(entry));
}

// The replica continues as after a start with a damaged snapshot. Its log is intact.
bool Group::suspend_if_damaged() {
  if (!is_damaged() || is_suspended()) return false;
  stop_leading();
  suspension_.begin({snapshots_.index(), raft::Term(), true},
                    std::string(replica_.state().damage()));
  snapshots_.reset(raft::Index());
  return true;
}

// The result does not depend on the earlier state, so suspended replicas agree with all others.
void Group::reset(const raft::Entry& entry, BootTime now) {
  if (!is_suspended()) finish_applying(now);
  stop_leading();
  suspension_.end();
  suspension_.forget_leader_crashes();
  snapshots_.reset(entry.index);
  installing_ = Install::empty_state;
  CHECK(replica_.apply({entry.term, entry.index, raft::EntryKind::no_op, nullptr}).has_value());
  apply_entry({entry.term, entry.index, entry.kind,
               std::make_shared<const std::string>(entry.bytes().substr(reset_marker.size()))},
              now);
}

void Group::preview(const std::function<bool(const raft::Entry&)>& apply) {
  if (is_suspended()) return;
  const raft::Status status = context_.driver.status(id_);
  bool continues = true;
  for (const raft::Entry& entry :
       context_.store.log().entries(id_, status.applied.next(), status.last, UINT64_MAX)) {
    const Step step{entry.index, entry.term};
    if (!continues || suspension_.is_blocked(step)) return;
    // Only a real attempt may clear the record of a crash.
    suspension_.attempt(step, [&] {
      continues = apply(entry);
      return false;
    });
  }
}

// The bug may be in the code that decodes the failed entry, so a crash counts against that entry.
void Group::examine_failure(const std::function<void()>& work) {
  const std::optional<Failure> failure = suspension_.current();
  if (!failure || failure->step.is_snapshot || failure->crashes > Suspension::crash_limit) return;
  if (failure->step.is_leading) return work();
  suspension_.attempt(failure->step, [&] {
    work();
    return false;
  });
}

void Group::finish_applying(BootTime now) {
  time_.on_applied(replica_.state().stamp(), now);
  lag_.on_applied(replica_.state().applied());
  if (replica_.on_applied(now, snapshots_.dead())) snapshots_.on_settled();
}

void Group::on_status(const raft::Status& status, Now now) {
  const raft::Status before = std::exchange(status_, status);
  meter_.on_status(status);
  if (const auto led = rounds_.led_at(); led && before.is_leader) lag_.note_current(*led);
  if (!status.is_leader) rounds_.note(context_.driver.heartbeat_rounds(id_), false, now.boot);
  if (!status.is_leader || status.term != before.term) stop_leading();
  if (status.is_leader && (!before.is_leader || status.term != before.term)) {
    inquiry_ = TimeInquiry(now.boot);
    rounds_.begin_term();
    reports_.begin_term();
  }
  if (!before.abstaining && status.abstaining) context_.store.set_abstain(id_);
  if (before.abstaining && !status.abstaining) context_.store.clear_abstain(id_);
  try_to_lead(now);
}

// Once the no-op of the leader's own term is applied, the state includes everything that earlier
// leaders committed, and only the group's time is still needed.
bool Group::waits_for_time() const {
  return status_.is_leader && !replica_.leads() && no_op_term_ == status_.term && !is_suspended() &&
         installing_ == Install::none;
}

void Group::try_to_lead(Now now) {
  if (!waits_for_time()) return;
  if (!suspension_.may_lead()) {
    suspension_.begin({.index = raft::Index(replica_.state().applied().value),
                       .term = status_.term,
                       .is_leading = true});
    return stop_leading();
  }
  Stamp begin = time_.stamp(now.boot);
  if (!time_.known()) {
    const auto found =
        inquiry_.conclude(time_, context_.driver.self(id_), status_.configuration.voters, now,
                          context_.config.time_patience);
    if (!found) return;
    begin = std::max({begin, *found, standstills().resumed_at()});
  }
  time_.lead(begin, now.boot);
  replica_.lead(Term(status_.term.value), begin, now.boot);
  for (session::ToHost& message : std::exchange(early_, {}))
    replica_.on_message(std::move(message), now.boot);
}

void Group::stop_leading() {
  handover_.reset();
  if (replica_.leads()) replica_.end(NodeId(status_.is_leader ? 0 : status_.leader.node));
  for (const session::ToHost& message : std::exchange(early_, {}))
    refuse(message);
}

void Group::refuse(const session::ToHost& message) {
  send({message.session, message.epoch, session::NotLeader{NodeId(status_.leader.node)}});
}

void Group::on_message(session::ToHost message, BootTime now) {
  if (replica_.leads()) return replica_.on_message(std::move(message), now);
  if (!status_.is_leader || is_suspended() || early_.size() >= max_early_messages)
    return refuse(message);
  early_.push_back(std::move(message));
}

// A leader that does not know the time yet sends none, but followers still reply with theirs.
void Group::write_time(raft::Message& message, Now now) const {
  if (message.kind == raft::MessageKind::heartbeat_request && replica_.leads())
    message.stamp_ms = time_.stamp(now.boot).value;
  if (message.kind != raft::MessageKind::heartbeat_reply) return;
  // A leader that knows the group's time needs this node's wall clock instead.
  const TimeAnswer answer =
      message.term == time_received_in_ ? TimeAnswer{now.wall, true} : time_.answer(now);
  message.stamp_ms = answer.stamp.value;
  message.stamp_guessed = answer.guess;
}

void Group::read_time(const raft::Message& message, BootTime now) {
  meter_.on_message(message, now);
  const Stamp stamp(message.stamp_ms);
  if (!stamp) return;
  if (message.kind == raft::MessageKind::heartbeat_request && message.term >= status_.term) {
    time_.on_leader(stamp, now);
    time_received_in_ = message.term;
  }
  if (message.kind != raft::MessageKind::heartbeat_reply || message.term != status_.term) return;
  if (!replica_.leads())
    inquiry_.add(message.from, {stamp, message.stamp_guessed}, now);
  else if (message.stamp_guessed)
    wall_clocks_.on_member(NodeId(message.from.node), WallOffset::between(stamp, time_.stamp(now)),
                           now);
}

void Group::write_lease(raft::Message& message, BootTime now) const {
  if (message.kind == raft::MessageKind::heartbeat_request)
    message.lease_ms = static_cast<std::uint32_t>(rounds_.lease().count());
  if (message.kind != raft::MessageKind::heartbeat_reply) return;
  const BootTime left = std::max(leases_.end_before(message.term), now) - now;
  message.lease_ms = static_cast<std::uint32_t>(std::chrono::ceil<Milliseconds>(left).count()) + 1;
}

void Group::read_lease(const raft::Message& message, BootTime now) {
  if (message.kind == raft::MessageKind::heartbeat_request)
    leases_.on_heartbeat(
        message.term,
        message.lease_ms == 0 ? context_.config.lease_limit : Milliseconds(message.lease_ms), now);
  if (message.kind == raft::MessageKind::heartbeat_reply && status_.is_leader &&
      message.term == status_.term)
    reports_.add(message, now);
}

void Group::write_progress(raft::Message& message) const {
  if (message.kind == raft::MessageKind::heartbeat_request) {
    message.applied = raft::Index(replica_.state().applied().value);
    message.needed_from = snapshots_.kept_log().needed_from();
  }
  if (message.kind == raft::MessageKind::heartbeat_reply) message.needed_from = held().next();
  if (message.kind == raft::MessageKind::heartbeat_reply ||
      message.kind == raft::MessageKind::append_reply)
    message.wants_commits = has_readers_;
  if (message.kind != raft::MessageKind::heartbeat_reply || !is_suspended()) return;
  message.reject = true;  // as with a stalled disk, the leader does not hand over to this replica
  if (suspension_.takes_snapshots() && installing_ == Install::none)
    message.hint = suspension_.current()->step.index;
}

void Group::read_progress(const raft::Message& message, BootTime now) {
  if (message.kind == raft::MessageKind::heartbeat_request && message.term >= status_.term) {
    lag_.on_heartbeat(EntryIndex(message.applied.value), replica_.state().applied(), now);
    snapshots_.on_leader_needs(message.needed_from);
  }
  if (message.kind == raft::MessageKind::heartbeat_reply && message.term == status_.term)
    held_[message.from] = {message.needed_from, now};
  // A suspended replica may be the only one that can be elected. It passes its log on, and leaves.
  if (message.kind == raft::MessageKind::heartbeat_reply && is_suspended() && !message.reject &&
      message.term == status_.term)
    context_.driver.transfer(id_, message.from);
}

bool Group::needs_repair(const raft::Message& message) {
  return message.kind == raft::MessageKind::heartbeat_reply && message.hint != raft::Index() &&
         replica_.leads() && snapshots_.provide(message.hint);
}

// A leader that is cut off steps down within two election timeouts.
bool Group::is_current(BootTime now) const {
  return replica_.leads() || (!status_.abstaining && lag_.is_current(now));
}

void Group::report_absences(BootTime now) {
  const std::vector<raft::UnheardNode> unheard = context_.unheard_nodes();
  const VoterReports::Own own{status_.leader, unheard, leases_.end_before(status_.term)};
  replica_.on_absences(reports_.combine(status_.configuration.voters, own, now), now);
}

bool Group::hand_over(raft::MemberId to, BootTime now) {
  if (!replica_.leads()) return context_.driver.transfer(id_, to) == raft::TransferOutcome::started;
  if (handover_) return handover_->to == to;
  handover_ = {to, now + context_.config.handover_patience};
  replica_.begin_handover();
  continue_handover(now);
  return handover_.has_value();
}

void Group::continue_handover(BootTime now) {
  if (handover_->deadline != never) {
    if (now < handover_->deadline && !replica_.is_ready_for_handover()) return;
    handover_->deadline = never;
    context_.driver.transfer(id_, handover_->to);
  }
  if (context_.driver.is_transferring(id_)) return;
  handover_.reset();
  replica_.cancel_handover();
}

void Group::tick(BootTime now) {
  suspend_if_damaged();
  suspension_.tick(now);
  std::erase_if(held_, [&](const auto& one) { return now - one.second.at > held_report_lifetime; });
  if (const auto time = time_.to_keep(context_.config.boot_id, now))
    context_.store.keep_time(id_, *time);
  if (const raft::Index applied(replica_.state().applied().value);
      installing_ == Install::empty_state && snapshots_.provide(applied)) {
    installing_ = Install::none;
    context_.driver.replay_after(id_, applied);
  }
  // A local snapshot would overwrite the leader's snapshot that is being received.
  if (installing_ != Install::with_log && !is_suspended()) snapshots_.tick(status_, now);
}

// `now` was read before Raft's turn, so it precedes the heartbeat rounds sent in that turn.
bool Group::act(Now now) {
  if (!status_.is_leader) return false;
  const std::optional<BootTime> led_before = rounds_.led_at();
  rounds_.note(context_.driver.heartbeat_rounds(id_), true, now.boot);
  try_to_lead(now);
  // A sole voter gets no answers, so it reports its own view with each round.
  const bool is_alone = status_.configuration.voters.size() == 1;
  if (replica_.leads() && (reports_.has_news() || (is_alone && rounds_.led_at() != led_before)))
    report_absences(now.boot);
  wall_clocks_.on_own(WallOffset::between(now.wall, time_.stamp(now.boot)), now.boot);
  bool more = replica_.leads() && replica_.act(now.boot);
  if (handover_) {
    continue_handover(now.boot);
    more |= !handover_;  // the replica resumes its work
  }
  meter_.end_turn(rounds_.led_at(), now.boot);
  return more;
}

BootTime Group::next_deadline() const {
  if (replica_.leads())
    return std::min(replica_.next_deadline(), handover_ ? handover_->deadline : never);
  return waits_for_time() ? BootTime(0) : never;
}

raft::ProposeResult Group::propose(std::shared_ptr<const std::string> entry) {
  if (is_damaged()) return {};
  const raft::ProposeResult result = context_.driver.propose(id_, std::move(entry));
  if (result.outcome == raft::ProposeOutcome::proposed) meter_.on_proposed(result.index);
  return result;
}

void Group::send(session::ToClient message) {
  if (is_damaged() && !std::holds_alternative<session::NotLeader>(message.body)) return;
  context_.send(GroupId(id_.value), std::move(message));
}

void Group::read_entries(std::vector<EntryIndex> entries) {
  std::vector<raft::Index> indexes;
  indexes.reserve(entries.size());
  for (EntryIndex index : entries)
    indexes.emplace_back(index.value);
  context_.store.read_entries(id_, std::move(indexes), replica_.reader());
}

void Group::repair_entry(EntryIndex entry) {
  context_.store.repair_entry(id_, raft::Index(entry.value), replica_.reader());
}

}  // namespace warren::raft_group
