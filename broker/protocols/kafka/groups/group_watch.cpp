#include "broker/protocols/kafka/groups/group_watch.h"

#include <algorithm>
#include <variant>

#include "broker/protocols/kafka/groups/consumers/assignors.h"
#include "broker/protocols/kafka/groups/consumers/consumer_answers.h"
#include "broker/protocols/kafka/groups/field_codec.h"
#include "broker/protocols/kafka/groups/group_answers.h"

namespace warren::kafka {

namespace {

// A sweep pauses after groups of this much memory, which take about a millisecond.
constexpr std::size_t sweep_step_bytes = 512u << 10;
constexpr Milliseconds sweep_pause{20};

}  // namespace

GroupWatch::GroupWatch(const GroupTable& table, Term term, queue::StampClock clock, Ports ports)
    : table_(table),
      term_(term),
      clock_(clock),
      ports_(std::move(ports)),
      listening_since_(clock.began),
      sweep_due_(clock.began + sweep_period) {
  for (const auto& [number, group] : table_.by_number())
    changes_.insert(changes_.end(), {number, GroupTable::whole_group});
}

const Group* GroupWatch::find(std::uint64_t number) const {
  const auto found = table_.by_number().find(number);
  return found == table_.by_number().end() ? nullptr : &found->second;
}

void GroupWatch::on_applied(const queue_group::PartChanges& changes) {
  changes_.insert(changes_.end(), changes.begin(), changes.end());
}

BootTime GroupWatch::next_deadline() const {
  if (!changes_.empty()) return BootTime(0);
  return std::min({table_.by_number().empty() ? never : sweep_due_,
                   by_due_.empty() ? never : by_due_.begin()->first,
                   waiting_.empty() ? never : waiting_.begin()->second.deadline});
}

void GroupWatch::turn(const catalog::Snapshot& catalog, BootTime now) {
  if (next_deadline() > now) return;
  if (!by_due_.empty() && now - by_due_.begin()->first >= stall) listening_since_ = now;
  GroupWorkDue work;
  follow_changes(now, work);
  while (!by_due_.empty() && by_due_.begin()->first <= now)
    check_timeouts(by_due_.begin()->second, now, work);
  while (!waiting_.empty() && waiting_.begin()->second.deadline <= now)
    answer_waiting(waiting_.begin()->first, true);
  if (sweep_due_ <= now) sweep(catalog, now, work);
  if (!work.empty()) ports_.report(std::move(work));
}

void GroupWatch::follow_changes(BootTime now, GroupWorkDue& work) {
  std::set<std::uint64_t> changed;
  for (std::size_t i = 0; i + 1 < changes_.size(); i += 2) {
    const std::uint64_t group = changes_[i], member = changes_[i + 1];
    if (member == GroupTable::whole_group)
      changed.insert(group);
    else
      watched_[group].heard[member] = now;
  }
  changes_.clear();
  for (const std::uint64_t group : changed) {
    check_timeouts(group, now, work);
    auto at = waiting_by_group_.lower_bound({group, 0});
    while (at != waiting_by_group_.end() && at->first == group)
      answer_waiting((at++)->second, false);
  }
}

// A heartbeat only records its time. The deadline of its group is moved here, once it is reached.
void GroupWatch::check_timeouts(std::uint64_t number, BootTime now, GroupWorkDue& work) {
  Watched old;
  if (auto node = watched_.extract(number)) old = std::move(node.mapped());
  by_due_.erase({old.due, number});
  const Group* group = find(number);
  if (group == nullptr) return;
  const Membership& membership = group->membership();
  Watched next{.next_target = old.next_target, .target_epoch = old.target_epoch};
  group_action::TimeOut timeouts{term_};
  const auto has_passed = [&](BootTime since, std::uint32_t period_ms) {
    const BootTime due = std::max(since, listening_since_) + Milliseconds(period_ms);
    next.due = std::min<BootTime>(next.due, due <= now ? now + repeat_after : due);
    return due <= now;
  };
  const auto check_member = [&](std::uint64_t member, std::optional<std::uint32_t> timeout_ms) {
    const BootTime heard = old.heard.try_emplace(member, now).first->second;
    next.heard.insert(old.heard.extract(member));
    if (timeout_ms && has_passed(heard, *timeout_ms)) timeouts.members.push_back(member);
  };
  for (const auto& [id, member] : membership.members())
    check_member(member.number, membership.timeout_ms(member));
  for (const auto& [id, pending] : membership.pending())
    check_member(pending.number, pending.session_timeout_ms);
  if (group->consumers())
    for (const auto& [id, member] : group->consumers()->members()) {
      check_member(member.session_timer, member.session_timeout_ms);
      if (member.rebalance_timer != 0)
        check_member(member.rebalance_timer, member.rebalance_timeout_ms);
    }
  if (group->consumers() && group->state() == GroupState::assigning)
    report_target(*group, next, now, work);
  const PhaseTimer& timer = membership.timer();
  if (timer.number != 0 &&
      has_passed(clock_.time(std::max(timer.since, clock_.at)), timer.period_ms))
    timeouts.timer = timer.number;
  if (timeouts.timer != 0 || !timeouts.members.empty())
    work.push_back({group->record().key, std::move(timeouts)});
  if (next.due == never) return;
  by_due_.emplace(next.due, number);
  watched_.emplace(number, std::move(next));
}

void GroupWatch::report_target(const Group& group, Watched& watched, BootTime now,
                               GroupWorkDue& work) {
  const ConsumerMembership& consumers = *group.consumers();
  const auto due = [&]() -> BootTime {
    const bool is_reported = watched.target_epoch == consumers.epoch();
    return watched.next_target + (is_reported ? repeat_after : Milliseconds(0));
  };
  if (due() <= now) {
    work.push_back({group.record().key, compute_target(consumers)});
    watched.target_epoch = consumers.epoch();
    watched.next_target = now + target_pause;
  }
  watched.due = std::min(watched.due, due());
}

void GroupWatch::sweep(const catalog::Snapshot& catalog, BootTime now, GroupWorkDue& work) {
  auto at = table_.by_number().lower_bound(sweep_from_);
  for (std::size_t bytes = 0; at != table_.by_number().end() && bytes < sweep_step_bytes; ++at) {
    const Group& group = at->second;
    bytes += group.memory_bytes();
    if (auto due = group.sweep_due(catalog, clock_.stamp(now)))
      work.push_back({group.record().key, *std::move(due)});
  }
  const bool is_done = at == table_.by_number().end();
  sweep_from_ = is_done ? 0 : at->first;
  sweep_due_ = now + (is_done ? sweep_period : sweep_pause);
}

bool GroupWatch::take_query(SessionId, const queue_group::PartQuery& query,
                            const queue_group::PartAnswer& answer, BootTime now) {
  auto decoded = decode_fields<GroupQuery>(query.payload.view());
  if (!decoded) return false;
  if (const auto* list = std::get_if<ListQuery>(&*decoded))
    answer(Bytes(encode_fields(list_page(table_, *list, clock_.stamp(now), ports_.wall_offset()))));
  else if (const auto* open = std::get_if<OpenTransactionsQuery>(&*decoded))
    answer(Bytes(encode_fields(list_open_transactions(table_, *open, clock_.stamp(now)))));
  else if (const auto* fetch = std::get_if<FetchCheckQuery>(&*decoded))
    answer(Bytes(encode_fields(check_fetch(table_.find(fetch->key), *fetch))));
  else if (const auto* consumer = std::get_if<ConsumerQuery>(&*decoded))
    answer(Bytes(encode_fields(take_consumer_query(*consumer, now))));
  else
    take_member_query(std::get<MemberQuery>(*std::move(decoded)), answer, now);
  return true;
}

void GroupWatch::take_member_query(MemberQuery query, const queue_group::PartAnswer& answer,
                                   BootTime now) {
  const Group* group = table_.find(query.key);
  const MemberAnswer result = answer_member(group, query);
  if (result.is_pending) {
    waiting_by_group_.emplace(group->number(), ++last_waiting_);
    waiting_.emplace(last_waiting_,
                     Waiting{group->number(), std::move(query), answer, now + longest_wait});
    return;
  }
  if (result.error == ErrorCode::none || result.error == ErrorCode::rebalance_in_progress)
    watched_[group->number()].heard[group->membership().members().at(query.member.id).number] = now;
  answer(Bytes(encode_fields(result)));
}

ConsumerAnswer GroupWatch::take_consumer_query(const ConsumerQuery& query, BootTime now) {
  const Group* group = table_.find(query.key);
  ConsumerAnswer answer = answer_consumer(group, query);
  if (answer.error != ErrorCode::none) return answer;
  const ConsumerMember& member = group->consumers()->members().at(query.heartbeat.member.id);
  watched_[group->number()].heard[member.session_timer] = now;
  return answer;
}

void GroupWatch::answer_waiting(std::uint64_t number, bool even_if_pending) {
  const auto at = waiting_.find(number);
  const MemberAnswer result = answer_member(find(at->second.group), at->second.query);
  if (result.is_pending && !even_if_pending) return;
  const Waiting waiting = std::move(waiting_.extract(at).mapped());
  waiting_by_group_.erase({waiting.group, number});
  waiting.answer(Bytes(encode_fields(result)));
}

}  // namespace warren::kafka
