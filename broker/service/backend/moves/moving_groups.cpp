#include "broker/service/backend/moves/moving_groups.h"

#include <algorithm>
#include <iterator>
#include <variant>

#include "broker/queue_group/session/session_requests.h"

namespace warren::service {

namespace {

// Publishers whose commands are held wait above this. While a switch waits for uploads the limit is
// higher, so that new large messages do not keep those that have begun from ending.
constexpr std::size_t max_held_bytes = 2u << 20, max_held_bytes_beside_uploads = 16u << 20;
// An upload of this age belongs to an open transaction or a slow client.
constexpr Milliseconds long_upload{2000};

queue::Origin& origin_in(queue::ClientCommand& command) {
  return std::visit([](auto& one) -> queue::Origin& { return one.origin; }, command);
}

std::uint64_t key_of_command(const queue::ClientCommand& command) {
  return std::visit([](const auto& one) { return one.origin.channel; }, command);
}

std::size_t held_size_of(const queue::ClientCommand& command) {
  if (const auto* publish = std::get_if<queue::Publish>(&command))
    return sizeof(command) + publish->content.size();
  const auto* part = std::get_if<queue::Part>(&command);
  return sizeof(command) + (part != nullptr ? part->octets.size() : 0);
}

// As within one group, one queue that refuses a publish decides, and otherwise one that takes it.
int weight_of_outcome(queue::Outcome outcome) {
  using enum queue::OutcomeCode;
  if (outcome.code == queue_gone) return 0;
  if (outcome.code == not_prepared) return 1;
  return outcome.code == ok ? 2 : 3;
}

// The queues that refused a split publish are known only if every failed piece names them.
queue::Outcome merged_outcome(queue::Outcome first, queue::Outcome second) {
  if (weight_of_outcome(first) != weight_of_outcome(second))
    return weight_of_outcome(first) > weight_of_outcome(second) ? first : second;
  if (first.code != queue::OutcomeCode::rejected) return first;
  const bool names_all = second.code == first.code && first.value != 0 && second.value != 0;
  return {first.code, names_all ? first.value | second.value : 0};
}

bool is_plain_publish(const queue::ClientCommand& command) {
  const auto* publish = std::get_if<queue::Publish>(&command);
  return publish != nullptr && !publish->preparation.is_certain() && !publish->restored;
}

// None if the query does not follow its queue. An answer with message ids of the new group would
// mislead a caller that goes on naming the former one.
QueueId followed_queue(const queue_group::AnyQuery& query, const Redirects& redirects) {
  using namespace queue_group;
  if (const auto* consume = std::get_if<Consume>(&query)) return consume->consumer.queue;
  if (const auto* get = std::get_if<Get>(&query)) return get->request.queue;
  if (const auto* count = std::get_if<Count>(&query)) return count->queue;
  if (const auto* back = std::get_if<GiveBack>(&query)) return back->unseen.queue;
  if (const auto* cancel = std::get_if<Cancel>(&query)) return redirects.queue_of(cancel->consumer);
  if (const auto* link = std::get_if<CheckLink>(&query)) return redirects.queue_of(link->consumer);
  const auto* browse = std::get_if<Browse>(&query);
  return browse != nullptr && browse->follows_queue ? browse->queue : QueueId();
}

void set_group_of_deliveries(queue_group::Answer& answer, GroupId group) {
  if (auto* got = std::get_if<queue::GetReply>(&answer); got != nullptr && got->delivery)
    got->delivery->group = group;
  if (auto* page = std::get_if<queue::BrowsedPage>(&answer))
    for (queue::Delivery& message : page->messages)
      message.group = group;
}

// Returns a callback whose copies together call `done` at most once.
template <typename Callback>
auto first_call_only(Callback done) {
  return [shared = std::make_shared<Callback>(std::move(done))](auto&& result) {
    if (*shared) std::exchange(*shared, nullptr)(std::forward<decltype(result)>(result));
  };
}

}  // namespace

// A part shows nowhere until its publish, so it need not keep its place. An upload that has begun
// must be able to end, because the switch waits for it, but not ahead of an earlier publish.
bool MovingGroups::must_wait(GroupId group, const queue::ClientCommand& command) const {
  const auto is_blocked = [&](QueueId queue) {
    return blocked_queues_.contains({key_of_command(command), queue});
  };
  if (std::holds_alternative<queue::Publish>(command) && changes_queue(command, is_blocked))
    return true;
  const bool is_switching =
      changes_queue(command, [this](QueueId queue) { return switches_.contains(queue); });
  if (is_switching || std::holds_alternative<queue::DropUpload>(command))
    if (redirects_.continues_upload(group, command)) return false;
  return is_switching || (!std::holds_alternative<queue::Part>(command) &&
                          blocked_.contains({key_of_command(command), group}));
}

// For commands that go together. They pass if that ends uploads, and none of their parts is held.
// But nothing may reach a queue that this reactor has let go of: its last state may have been read.
bool MovingGroups::must_wait(const GroupCommands& commands) const {
  const auto is_released = [this](QueueId queue) {
    const auto found = switches_.find(queue);
    return found != switches_.end() && !found->second.drained;
  };
  bool waits = false, ends_upload = false;
  for (const auto& [group, list] : commands)
    for (const queue::ClientCommand& command : list) {
      if (changes_queue(command, is_released)) return true;
      const bool is_held = must_wait(group, command);
      const auto* publish = std::get_if<queue::Publish>(&command);
      if (is_held && publish != nullptr && publish->upload) return true;
      waits |= is_held;
      ends_upload |= redirects_.continues_upload(group, command) &&
                     changes_queue(command, [this](QueueId id) { return switches_.contains(id); });
    }
  return waits && !ends_upload;
}

void MovingGroups::submit(GroupId group, Commands commands) {
  was_last_submit_held_ = false;
  if (!switches_.empty()) {
    Commands held;
    for (queue::ClientCommand& command : std::exchange(commands, {})) {
      const bool waits = must_wait(group, command);
      if (waits) block(group, command);
      (waits ? held : commands).push_back(std::move(command));
    }
    if (!held.empty()) hold_commands(group, std::move(held), queue_group::Together::no);
    if (commands.empty()) return;
  }
  const auto is_concerned = [&](const auto& one) { return redirects_.concerns(group, one); };
  if (std::ranges::none_of(commands, is_concerned))
    return groups_.submit(group, std::move(commands));
  for (auto& [to, list] : readdress(group, std::move(commands), true))
    groups_.submit(to, std::move(list));
  check_uploads();
}

void MovingGroups::submit_whole(GroupId group, Commands commands) {
  was_last_submit_held_ = false;
  if (!switches_.empty() && must_wait(GroupCommands{{group, commands}}))
    return hold_commands(group, std::move(commands), queue_group::Together::yes);
  std::set<GroupId> targets;
  if (redirects_.was_left(group))
    for (const queue::ClientCommand& command : commands)
      changes_queue(command, [&](QueueId queue) {
        targets.insert(redirects_.group_of(queue, group));
        return false;
      });
  if (targets.size() > 1 && std::ranges::all_of(commands, is_plain_publish)) {
    std::vector<queue::Origin> origins;
    for (queue::ClientCommand& command : commands)
      origins.push_back(origin_in(command));
    commit_split(readdress(group, std::move(commands), false), std::move(origins));
  } else {
    for (auto& [to, list] : readdress(group, std::move(commands), true))
      groups_.submit_whole(to, std::move(list));
  }
  check_uploads();
}

// The caller relied on one entry for atomicity, but its queues are in several groups by now.
void MovingGroups::commit_split(GroupCommands commands, std::vector<queue::Origin> origins) {
  const auto done = [this, origins = std::move(origins)](const CommitResult& result) {
    using enum queue::OutcomeCode;
    const bool is_whole = result.state == CommitState::committed && !result.is_partial;
    const auto code = is_whole ? ok : result.state == CommitState::unknown ? timed_out : rejected;
    for (const queue::Origin origin : origins)
      report({origin, {code, 0}});
  };
  groups_.commit(std::move(commands), done, {.allows_partial = true});
}

void MovingGroups::commit(GroupCommands commands, OnCommit done, const CommitOptions& options) {
  if (!switches_.empty() && must_wait(commands)) {
    const auto answer = first_call_only(std::move(done));
    for (const auto& [group, list] : commands)
      held_bytes_.try_emplace(group);
    const auto held = std::make_shared<GroupCommands>(std::move(commands));
    return hold(
        [=, this] { commit(std::move(*held), answer, options); },
        [answer] { answer(CommitResult{CommitState::unknown, "a queue did not move in time"}); });
  }
  const auto is_concerned = [this](const auto& of_group) {
    return std::ranges::any_of(of_group.second, [&](const queue::ClientCommand& command) {
      return redirects_.concerns(of_group.first, command);
    });
  };
  if (std::ranges::none_of(commands, is_concerned))
    return groups_.commit(std::move(commands), std::move(done), options);
  // Commands that name a former group are older than those that name the present one.
  GroupCommands addressed;
  std::map<GroupId, std::ptrdiff_t> redirected;
  for (auto& [group, list] : commands)
    for (auto& [to, some] : readdress(group, std::move(list), false)) {
      Commands& all = commands_of(addressed, to);
      all.insert(to == group ? all.end() : all.begin() + redirected[to],
                 std::make_move_iterator(some.begin()), std::make_move_iterator(some.end()));
      if (to != group) redirected[to] += std::ssize(some);
    }
  groups_.commit(std::move(addressed), std::move(done), options);
  check_uploads();
}

// In a commit, a command that cannot follow its queue becomes a stale ack, which refuses it.
GroupCommands MovingGroups::readdress(GroupId group, Commands commands, bool reports_outcomes) {
  GroupCommands addressed;
  for (queue::ClientCommand& command : commands) {
    const queue::Origin origin = origin_in(command);
    Redirects::Addressed pieces = redirects_.readdress(group, std::move(command), reactor_.now());
    if (pieces.empty() && !reports_outcomes)
      pieces.emplace_back(
          group,
          queue::Settle{origin, {}, queue::SettleKind::ack, {{MessageId(), queue::lost_checkout}}});
    if (pieces.empty() && origin.tag != 0)
      reactor_.post([this, origin] { report({origin, {queue::OutcomeCode::queue_gone, 0}}); });
    const bool is_split = reports_outcomes && pieces.size() > 1;
    if (is_split) {
      if (!key_) key_ = GroupKey(groups_, this);
      splits_[++last_split_] = {origin, pieces.size()};
    }
    for (auto& [to, piece] : pieces) {
      if (is_split) {
        groups_.note_group(origin.channel, to);
        origin_in(piece) = {key_.value(), last_split_};
      }
      commands_of(addressed, to).push_back(std::move(piece));
    }
  }
  return addressed;
}

void MovingGroups::on_outcomes(std::span<const queue::CommandOutcome> outcomes) {
  for (const auto& [origin, outcome] : outcomes) {
    Split& split = splits_.at(origin.tag);
    split.outcome = merged_outcome(split.outcome, outcome);
    if (--split.unanswered > 0) continue;
    const Split answered = splits_.extract(origin.tag).mapped();
    report({answered.origin, answered.outcome});
  }
}

void MovingGroups::report(queue::CommandOutcome outcome) {
  if (GroupSink* sink = groups_.sink_of(outcome.origin.channel)) sink->on_outcomes({&outcome, 1});
}

void MovingGroups::ask_any(GroupId group, queue_group::AnyQuery query,
                           Done<queue_group::Answer> done) {
  if (const auto* fetch = std::get_if<queue_group::FetchPart>(&query))
    return fetch_part({Redirects::PartPlace{group, fetch->part}}, std::move(done));
  const QueueId queue = followed_queue(query, redirects_);
  const auto* consume = std::get_if<queue_group::Consume>(&query);
  const auto* get = std::get_if<queue_group::Get>(&query);
  const std::uint64_t key = consume ? consume->consumer.channel
                            : get   ? get->request.origin.channel
                                    : 0;
  if (const auto held = switches_.find(queue); held != switches_.end()) {
    if (key != 0) held->second.keys.insert(key);
    const auto answer = first_call_only(std::move(done));
    const auto is_wanted = std::make_shared<bool>(true);
    return hold(
        [=, this] {
          if (*is_wanted) ask_any(group, query, answer);
        },
        [=] {
          *is_wanted = key == 0;  // nobody would use the consumer or the message
          answer(Result<queue_group::Answer>(std::unexpected(queue_group::no_leader())));
        });
  }
  const GroupId to = redirects_.group_of(queue, group);
  if (const auto* cancel = std::get_if<queue_group::Cancel>(&query))
    redirects_.forget_consumer(cancel->consumer);
  if (to == group) return groups_.ask_any(group, std::move(query), std::move(done));
  groups_.ask_any(to, std::move(query),
                  [=, this, done = std::move(done)](Result<queue_group::Answer> answer) {
                    if (answer) set_group_of_deliveries(*answer, to);
                    const auto* number = answer ? std::get_if<ConsumerNumber>(&*answer) : nullptr;
                    if (number != nullptr && groups_.is_open(key))
                      redirects_.add_consumer(*number, queue, key);
                    done(std::move(answer));
                  });
}

// Asks the last of `places`; the others no longer have the part. The source keeps its parts for a
// while, and other queues may keep them for longer. So a copy is asked for only after the original.
void MovingGroups::fetch_part(std::vector<Redirects::PartPlace> places,
                              Done<queue_group::Answer> done) {
  const Redirects::PartPlace asked = places.back();
  const auto fetched = [this, places = std::move(places),
                        done = std::move(done)](Result<queue_group::Answer> answer) {
    const auto* bytes = answer ? &std::get<std::optional<Bytes>>(*answer) : nullptr;
    if (bytes == nullptr || (*bytes && (*bytes)->size() > 0)) return done(std::move(answer));
    for (const Redirects::PartPlace tried : places)
      for (const Redirects::PartPlace copy : redirects_.new_places_of(tried))
        if (std::ranges::count(places, copy) == 0) {
          auto further = places;
          further.push_back(copy);
          return fetch_part(std::move(further), done);
        }
    const auto is_source = [&places](const auto& one) {
      return std::ranges::count(places, one.second.source, &Redirects::PartPlace::group) > 0;
    };
    if (std::ranges::none_of(switches_, is_source)) return done(std::move(answer));
    const auto once = first_call_only(done);
    hold([this, places, once] { fetch_part(places, once); },
         [once] { once(Result<queue_group::Answer>(std::unexpected(queue_group::no_leader()))); });
  };
  groups_.ask_any(asked.group, queue_group::FetchPart{asked.id}, fetched);
}

void MovingGroups::grant(GroupId group, queue_group::Credit credit) {
  if (!redirects_.was_left(group)) return groups_.grant(group, std::move(credit));
  const QueueId queue =
      redirects_.queue_of(std::visit([](const auto& one) { return one.consumer; }, credit));
  if (switches_.contains(queue)) return hold([=, this] { grant(group, credit); }, nullptr);
  groups_.grant(redirects_.group_of(queue, group), std::move(credit));
}

void MovingGroups::close(std::uint64_t key, Done<void> done) {
  const auto blocked = blocked_.lower_bound({key, GroupId()});
  const auto uses_queue = [key](const auto& one) { return one.second.keys.contains(key); };
  const bool waits = (blocked != blocked_.end() && blocked->first == key) ||
                     std::ranges::any_of(switches_, uses_queue);
  if (waits) {
    groups_.detach(key);
    const auto answer = first_call_only(std::move(done));
    return hold([=, this] { close(key, answer); },
                [answer] { answer(Result<void>(std::unexpected(queue_group::no_leader()))); });
  }
  redirects_.forget_key(key);
  groups_.close(key, std::move(done));
  check_uploads();
}

bool MovingGroups::writable(GroupId group) const {
  if (const auto held = held_bytes_.find(group); held != held_bytes_.end()) {
    const bool has_uploads =
        std::ranges::any_of(switches_, [](const auto& one) { return bool(one.second.drained); });
    if (held->second >= (has_uploads ? max_held_bytes_beside_uploads : max_held_bytes))
      return false;
  }
  return groups_.writable(group);
}

void MovingGroups::when_writable(GroupId group, std::function<void()> resume) {
  if (writable(group) || !groups_.writable(group))
    return groups_.when_writable(group, std::move(resume));
  hold([this, group, resume = std::move(resume)] { when_writable(group, resume); }, nullptr);
}

void MovingGroups::after_held(GroupId group, std::function<void()> then) {
  if (!held_bytes_.contains(group)) return then();
  const auto once =
      first_call_only(std::function<void(bool)>([then = std::move(then)](bool) { then(); }));
  hold([=, this] { after_held(group, [once] { once(true); }); }, [once] { once(false); });
}

void MovingGroups::block(GroupId group, const queue::ClientCommand& command) {
  blocked_.emplace(key_of_command(command), group);
  // A NamedTransaction drops its uploads with a key of its own, which must not overtake their
  // parts.
  if (const auto* part = std::get_if<queue::Part>(&command))
    blocked_.emplace(queue::channel_of(part->upload), group);
  if (const auto* publish = std::get_if<queue::Publish>(&command))
    for (const QueueId queue : publish->queues)
      blocked_queues_.emplace(publish->origin.channel, queue);
}

void MovingGroups::hold(std::function<void()> repeat, std::function<void()> expire) {
  const BootTime deadline = repeated_deadline_.value_or(reactor_.now() + time_limit_);
  held_.push_back({std::move(repeat), std::move(expire), deadline});
  if (!timer_.is_active()) timer_.start_every(Milliseconds(100), [this] { expire_held(); });
}

// As in a session, a publish that times out is kept, so that it is not lost if it has no confirm.
void MovingGroups::hold_commands(GroupId group, Commands commands, queue_group::Together together) {
  was_last_submit_held_ = true;
  for (const queue::ClientCommand& command : commands) {
    block(group, command);
    held_bytes_[group] += held_size_of(command);
  }
  const auto held = std::make_shared<Commands>(std::move(commands));
  if (!key_) key_ = GroupKey(groups_, this);
  const auto repeat = [=, this, lost_before = lost_incarnations_] {
    if (together == queue_group::Together::yes) return submit_whole(group, std::move(*held));
    if (lost_before != lost_incarnations_) refuse_numbered(*held);
    submit(group, std::move(*held));
  };
  const auto expire = [this, held] {
    for (queue::ClientCommand& command : *held)
      if (auto* publish = std::get_if<queue::Publish>(&command);
          publish != nullptr && !publish->content.dead_letter)
        report({std::exchange(publish->origin, {}), {queue::OutcomeCode::timed_out, 0}});
  };
  hold(repeat, expire);
}

// Lower numbers may have been lost with the session. See SequenceGuard.
void MovingGroups::refuse_numbered(Commands& commands) {
  for (queue::ClientCommand& command : commands) {
    const auto* publish = std::get_if<queue::Publish>(&command);
    if (publish == nullptr || !publish->sequence) continue;
    const queue::Origin origin = publish->origin;
    reactor_.post([this, origin] { report({origin, {queue::OutcomeCode::session_ended, 0}}); });
    command = queue::DropUpload{{origin.channel, 0}, publish->upload};
  }
  std::erase_if(commands, [](const queue::ClientCommand& command) {
    const auto* drop = std::get_if<queue::DropUpload>(&command);
    return drop != nullptr && !drop->upload;
  });
}

// A caller may hold further calls when it is answered, which invalidates iterators.
void MovingGroups::expire_held() {
  for (std::size_t i = 0; i < held_.size() && held_[i].deadline <= reactor_.now(); ++i)
    if (held_[i].expire) std::exchange(held_[i].expire, nullptr)();
}

void MovingGroups::begin_switch(QueueId queue, GroupId source, std::function<void(bool)> done) {
  redirects_.place(queue, source, source);
  Switch& begun = switches_[queue] = {source, nullptr, {}};
  if (reactor_.now() - redirects_.oldest_upload(queue).value_or(reactor_.now()) >= long_upload)
    return done(false);
  begun.drained = std::move(done);
  check_uploads();
}

void MovingGroups::check_uploads() {
  for (auto& [queue, one] : switches_)
    if (one.drained && !redirects_.oldest_upload(queue))
      groups_.commits().when_answered(one.source,
                                      std::bind_front(std::exchange(one.drained, nullptr), true));
}

void MovingGroups::hold_consumers(QueueId queue, const queue_group::ParkedQueue& parked) {
  for (const queue::Consumer& consumer : parked.consumers)
    if (groups_.is_open(consumer.channel))
      redirects_.add_consumer(consumer.number, queue, consumer.channel);
  for (const std::uint64_t key : parked.keys)
    if (groups_.is_open(key)) switches_.at(queue).keys.insert(key);
}

void MovingGroups::end_switch(QueueId queue, GroupId group, const std::vector<MovedPart>& parts) {
  const Switch ended = std::move(switches_.extract(queue).mapped());
  redirects_.place(queue, ended.source, group);
  for (const std::uint64_t key : ended.keys)
    groups_.note_group(key, group);
  for (const MovedPart& part : parts)
    if (groups_.is_open(part.key))
      redirects_.add_part({ended.source, part.from}, {group, part.to}, part.key);
  blocked_.clear();
  blocked_queues_.clear();
  held_bytes_.clear();
  timer_.cancel();
  for (const HeldCall& call : std::exchange(held_, {})) {
    repeated_deadline_ = call.deadline;
    call.repeat();
  }
  repeated_deadline_.reset();
}

}  // namespace warren::service
