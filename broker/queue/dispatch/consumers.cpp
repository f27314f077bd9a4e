#include "broker/queue/dispatch/consumers.h"

#include <algorithm>
#include <utility>

#include "broker/base/check.h"

namespace warren::queue {

namespace {

Seniority seniority_of(const std::unique_ptr<ConsumerState>& state) {
  return state->consumer.seniority;
}

}  // namespace

ConsumerState& Consumers::add(SessionId session, const Consumer& consumer,
                              const DispatcherConfig& config, SessionFlow* flow) {
  CHECK(find(session, consumer.number) == nullptr, "consumer {}", consumer.number);
  auto state = std::make_unique<ConsumerState>();
  state->session = session;
  state->consumer = consumer;
  state->flow = flow;
  state->pressure = flow == nullptr ? 0 : flow->pressure;
  const auto at = std::ranges::upper_bound(all_, consumer.seniority, {}, seniority_of);
  ConsumerState& added = **all_.insert(at, std::move(state));
  index_.edit().emplace(std::pair(session, consumer.number), &added);
  refresh(added, config);
  elect(config);
  return added;
}

void Consumers::remove(ConsumerState& state, const DispatcherConfig& config) {
  leave_ring(state);
  deselect(state);
  if (active_ == &state) active_ = nullptr;
  drop_octets(state, state.octets);
  index_.edit().erase(std::pair(state.session, state.consumer.number));
  const auto from = std::ranges::lower_bound(all_, state.consumer.seniority, {}, seniority_of);
  all_.erase(std::find_if(from, all_.end(), [&](const auto& one) { return one.get() == &state; }));
  if (all_.empty()) {
    index_.reset();
    rings_.reset();
    filtered_.reset();
  }
  if (!single_active_ || !are_standbys_equal_) return elect(config);
  if (active_ != nullptr) return;
  const auto next =
      std::ranges::find_if(all_, [](const auto& one) { return one->attached && !one->absent; });
  if (next == all_.end()) return;
  active_ = next->get();
  refresh(*active_, config);
}

void Consumers::move_last(ConsumerState& state, Seniority seniority) {
  CHECK(all_.back()->consumer.seniority <= seniority, "consumer {}", state.consumer.number);
  const auto at = std::ranges::find(all_, &state, [](const auto& one) { return one.get(); });
  std::rotate(at, at + 1, all_.end());
  state.consumer.seniority = seniority;
}

ConsumerState* Consumers::find(SessionId session, ConsumerNumber number) const {
  auto it = index_->find(std::pair(session, number));
  return it == index_->end() ? nullptr : it->second;
}

ConsumerState* Consumers::front() const {
  return anyone_waits() ? rings_->begin()->second.front() : nullptr;
}

void Consumers::served(ConsumerState& state, std::uint32_t size, const DispatcherConfig& config) {
  CHECK(state.queued, "consumer {} has no credit", state.consumer.number);
  const bool is_next = &state == front();  // the owner of an order key need not be
  // Alone, it would only return.
  if (!is_next || rings_->begin()->second.size() > 1) leave_ring(state);
  if (is_next) reached_ = state.turn;
  state.turn = ++turns_;
  ++state.outstanding;
  ++state.consumer.delivered;
  const std::uint64_t octets = size + (state.consumer.no_ack ? 0 : config.message_octets);
  add_octets(state, octets);
  if (!state.consumer.no_ack) state.on_their_way.push_back(octets);
  refresh(state, config);
}

void Consumers::add_octets(ConsumerState& state, std::uint64_t octets) {
  state.octets += octets;
  if (state.flow != nullptr) state.flow->bytes += octets;
}

void Consumers::drop_octets(ConsumerState& state, std::uint64_t octets) {
  state.octets -= octets;
  if (state.flow != nullptr) state.flow->bytes -= octets;
}

void Consumers::charge(ConsumerState& state, std::uint32_t size, const DispatcherConfig& config) {
  ++state.outstanding;
  if (state.consumer.no_ack) add_octets(state, size);
  refresh(state, config);
  elect(config);
}

void Consumers::free(ConsumerState& state, std::uint32_t size, const DispatcherConfig& config) {
  CHECK(state.outstanding > 0, "consumer {}", state.consumer.number);
  --state.outstanding;
  if (state.consumer.no_ack) drop_octets(state, size);
  refresh(state, config);
  if (yields_) elect(config);
}

void Consumers::taken(ConsumerState& state, std::uint64_t messages,
                      const DispatcherConfig& config) {
  if (state.cursor)
    state.cursor->untaken -= std::min<std::uint64_t>(messages, state.cursor->untaken);
  for (; messages > 0 && !state.on_their_way.empty(); --messages) {
    drop_octets(state, state.on_their_way.front());
    state.on_their_way.pop_front();
  }
  refresh(state, config);
}

void Consumers::wait_for_more(ConsumerState& state, const DispatcherConfig& config) {
  state.cursor->at_end = true;
  refresh(state, config);
}

void Consumers::more(const DispatcherConfig& config) {
  for (const auto& state : all_)
    if (state->cursor && std::exchange(state->cursor->at_end, false)) refresh(*state, config);
}

void Consumers::acknowledged(ConsumerState& state, std::uint64_t messages,
                             const DispatcherConfig& config) {
  state.outstanding -= std::min(messages, state.outstanding);
  refresh(state, config);
  if (yields_) elect(config);
}

void Consumers::pass_over(ConsumerState& state, const DispatcherConfig& config) {
  const std::size_t at = state.cursor->untaken;
  if (at < state.on_their_way.size()) {
    const auto sizes = state.on_their_way.begin() + static_cast<std::ptrdiff_t>(at);
    drop_octets(state, *sizes);
    state.on_their_way.erase(sizes);
  }
  refund(state, config);
  acknowledged(state, 1, config);
}

void Consumers::resume(ConsumerState& state, std::uint64_t outstanding,
                       const DispatcherConfig& config) {
  state.outstanding = outstanding;
  refresh(state, config);
  elect(config);
}

void Consumers::set_pressure(ConsumerState& state, std::uint8_t pressure,
                             const DispatcherConfig& config) {
  state.pressure = pressure;
  refresh(state, config);
}

// What it holds above a lower one stays with it.
void Consumers::set_prefetch(ConsumerState& state, std::uint32_t prefetch,
                             const DispatcherConfig& config) {
  state.consumer.prefetch = prefetch;
  state.paused = false;
  refresh(state, config);
}

void Consumers::set_delivery_limit(ConsumerState& state, std::uint64_t limit,
                                   const DispatcherConfig& config) {
  state.consumer.delivery_limit = limit;
  refresh(state, config);
}

void Consumers::refund(ConsumerState& state, const DispatcherConfig& config) {
  if (state.consumer.delivered > 0) --state.consumer.delivered;
  refresh(state, config);
}

void Consumers::pause(ConsumerState& state, const DispatcherConfig& config) {
  state.paused = true;
  refresh(state, config);
}

void Consumers::attach(ConsumerState& state, bool attached, const DispatcherConfig& config) {
  state.attached = attached;
  if (attached) state.absent = false;
  if (!state.consumer.no_ack) drop_octets(state, state.octets);
  state.on_their_way.clear();
  if (state.cursor) state.cursor->untaken = 0;
  refresh(state, config);
  elect(config);
}

void Consumers::give_up(SessionId session, const DispatcherConfig& config) {
  for (const auto& state : all_)
    if (state->session == session && !state->attached) state->absent = true;
  elect(config);
}

// Who holds something was active under the former leader. Else the highest priority, and of equals
// the first that came.
ConsumerState* Consumers::best_candidate() const {
  ConsumerState* best = nullptr;
  for (const auto& state : all_) {
    if (state->absent || (!state->attached && state.get() != active_)) continue;
    const auto rank = [](const ConsumerState& s) {
      return std::pair(s.outstanding > 0, s.consumer.priority);
    };
    if (best == nullptr || rank(*state) > rank(*best)) best = state.get();
  }
  return best;
}

// Chooses the active consumer. One stays until it is gone, or holds nothing and a higher priority
// waits: it is handed nothing more then.
void Consumers::elect(const DispatcherConfig& config) {
  if (!single_active_) return;
  ConsumerState* const before = active_;
  const bool stays = active_ != nullptr && !active_->absent;
  if (!stays || active_->outstanding == 0) {
    ConsumerState* best = best_candidate();
    const bool better = stays && best != nullptr && best->outstanding == 0 &&
                        best->consumer.priority <= active_->consumer.priority;
    if (!better) active_ = best;
  }
  const auto is_equal = [this](const auto& state) {
    return state.get() == active_ ||
           (state->outstanding == 0 && state->consumer.priority == active_->consumer.priority);
  };
  are_standbys_equal_ = active_ != nullptr && std::ranges::all_of(all_, is_equal);
  yields_ = active_ != nullptr && !are_standbys_equal_ &&
            std::ranges::any_of(all_, [this](const auto& state) {
              return state->attached && state->consumer.priority > active_->consumer.priority;
            });
  if (before != nullptr && before != active_) refresh(*before, config);
  if (active_ != nullptr) refresh(*active_, config);
}

void Consumers::elect_anew(const DispatcherConfig& config) {
  if (active_ == nullptr || !active_->attached) return;
  ConsumerState* const before = std::exchange(active_, nullptr);
  elect(config);
  refresh(*before, config);
}

ConsumerState* Consumers::privileged() const {
  if (single_active_) return active_;
  return exclusive() ? all_.front().get() : nullptr;
}

// An exclusive consumer is admitted only alone.
bool Consumers::exclusive() const {
  return all_.size() == 1 && all_.front()->consumer.exclusive;
}

void Consumers::for_each_waiting(const std::function<void(ConsumerState&)>& visit) const {
  for (const auto& [priority, ring] : *rings_)
    for (ConsumerState* state : ring)
      visit(*state);
}

// Who is full loses its place only if its turn comes meanwhile: so do workers with a prefetch of
// one take turns in RabbitMQ.
void Consumers::refresh(ConsumerState& state, const DispatcherConfig& config) {
  bool credit = has_credit(state, config) && may_be_served(state);
  if (credit == state.queued) return;
  if (!credit) return leave_ring(state);
  if (state.turn <= reached_) state.turn = ++turns_;
  join_ring(state);
}

void Consumers::join_ring(ConsumerState& state) {
  auto& rings = rings_.edit();
  if (!anyone_waits() && !rings.contains(state.consumer.priority)) rings.clear();
  Ring& ring = rings[state.consumer.priority];
  const auto is_earlier = [&](const ConsumerState* other) { return other->turn <= state.turn; };
  if (ring.empty() || is_earlier(ring.back()))
    ring.push_back(&state);
  else
    ring.insert(std::partition_point(ring.begin(), ring.end(), is_earlier), &state);
  state.queued = true;
}

void Consumers::leave_ring(ConsumerState& state) {
  if (!state.queued) return;
  auto& rings = rings_.edit();
  auto it = rings.find(state.consumer.priority);
  auto& ring = it->second;
  const auto is_earlier = [&](const ConsumerState* other) { return other->turn < state.turn; };
  if (ring.front() == &state)
    ring.pop_front();
  else
    ring.erase(
        std::find(std::partition_point(ring.begin(), ring.end(), is_earlier), ring.end(), &state));
  if (ring.empty() && rings.size() > 1) rings.erase(it);
  state.queued = false;
}

void Consumers::select(ConsumerState& state, std::unique_ptr<Selection> selection) {
  CHECK(!state.selection, "consumer {}", state.consumer.number);
  state.selection = std::move(selection);
  filtered_.edit().all.push_back(&state);
  ++filtered_.edit().resting[static_cast<std::size_t>(Rest::none)];
}

void Consumers::deselect(ConsumerState& state) {
  if (!state.selection) return;
  --filtered_.edit().resting[static_cast<std::size_t>(state.selection->rest)];
  std::erase(filtered_.edit().all, &state);
}

void Consumers::set_rest(ConsumerState& state, Rest rest) {
  --filtered_.edit().resting[static_cast<std::size_t>(state.selection->rest)];
  ++filtered_.edit().resting[static_cast<std::size_t>(rest)];
  state.selection->rest = rest;
}

void Consumers::end_turn(ConsumerState& state, const DispatcherConfig& config) {
  leave_ring(state);
  state.turn = 0;
  refresh(state, config);
}

void Consumers::rest(ConsumerState& state, Rest why, const DispatcherConfig& config) {
  set_rest(state, why);
  refresh(state, config);
}

// A woken consumer keeps its place in the ring. At the back it would always lose to a consumer
// without a filter.
void Consumers::wake(Rest why, const DispatcherConfig& config) {
  if (resting(why) == 0) return;
  for (ConsumerState* state : filtered_->all) {
    if (state->selection->rest != why) continue;
    set_rest(*state, Rest::none);
    if (!has_credit(*state, config) || !may_be_served(*state)) continue;
    join_ring(*state);
  }
}

void Consumers::came_back(Ordinal ordinal, const DispatcherConfig& config) {
  for (ConsumerState* state : filtered_->all)
    state->selection->came_back(ordinal);
  wake(Rest::end, config);
}

const ConsumerState* Consumers::first_choice(const ConsumerState& state, Ordinal ordinal,
                                             const DispatcherConfig& config) const {
  if (resting(Rest::none) + resting(Rest::end) == filtered_->all.size()) return nullptr;
  for (const ConsumerState* other : filtered_->all) {
    const Rest rest = other->selection->rest;
    if (rest != Rest::none && rest != Rest::end && may_be_served(*other) &&
        other->consumer.priority > state.consumer.priority && has_window(*other, config) &&
        !other->selection->has_seen(ordinal))
      return other;
  }
  return nullptr;
}

}  // namespace warren::queue
