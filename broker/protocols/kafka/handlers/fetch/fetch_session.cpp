#include "broker/protocols/kafka/handlers/fetch/fetch_session.h"

#include <algorithm>
#include <string>
#include <utility>

#include "broker/protocols/kafka/handlers/fetch/partition_lookup.h"

namespace warren::kafka {

namespace {

bool has_negative_offset(const FetchPosition& position) {
  return static_cast<std::int64_t>(position.offset.value) < 0;
}

bool is_same_source(const PartitionState& one, const PartitionState& other) {
  return one.stream == other.stream && one.group == other.group && one.error == other.error &&
         one.is_paused == other.is_paused && one.epochs == other.epochs;
}

}  // namespace

void FetchSession::update(const FetchRequest& request) {
  const FetchSet::Changes changes = set_.update(request);
  if (changes.has_new_slots || std::ranges::any_of(changes.moved, [this](std::size_t slot) {
        const FetchPosition& position = set_.positions()[slot];
        return !is_intact_ || has_negative_offset(position) ||
               is_fenced(states_[slot], position.client_epoch);
      }))
    is_intact_ = false;
  if (!is_intact_) return wait_.reset();
  for (const std::size_t slot : changes.moved)
    wait().on_moved(slot);
}

// An external authorizer's decisions change without the catalog.
void FetchSession::prepare(const std::function<void()>& then) {
  const CatalogIndex index = context_.catalog().index();
  if (is_intact_ && found_at_ == index &&
      context_.client.login().permissions().external() == nullptr)
    return then();
  found_at_ = checked_at_ = index;
  check_readable(context_, find_streams(), [this, then](PartitionStates states) {
    adopt(std::move(states));
    then();
  });
}

std::optional<catalog::Topic> FetchSession::find_topic(const FetchSet::TopicKey& key) const {
  if (!uses_ids_) return catalog::find_topic(context_.catalog(), context_.vhost(), key.name);
  return catalog::find_topic(context_.catalog(), context_.vhost(),
                             catalog::TopicId{key.id.high, key.id.low});
}

PartitionStates FetchSession::find_streams() const {
  PartitionStates states;
  states.reserve(set_.members().size());
  for (auto member = set_.members().begin(); member != set_.members().end();) {
    const FetchSet::TopicKey* key = member->topic;
    const auto topic = find_topic(*key);
    for (; member != set_.members().end() && member->topic == key; ++member) {
      states.push_back(partition_state_of(context_.catalog(),
                                          topic ? topic->partition(member->index) : nullptr,
                                          set_.positions()[states.size()].client_epoch));
      if (!states.back().stream) states.back().missing_from = topic ? topic->name() : key->name;
    }
  }
  return states;
}

void FetchSession::adopt(PartitionStates states) {
  if (is_intact_ && std::ranges::equal(states, states_, is_same_source)) return;
  wait_.reset();
  next_zone_check = BootTime(0);
  states_ = std::move(states);
  for (std::size_t slot = 0; slot < states_.size(); ++slot)
    if (has_negative_offset(set_.positions()[slot]) && !states_[slot].has_failed())
      states_[slot].error = ErrorCode::offset_out_of_range;
  is_intact_ = std::ranges::none_of(states_, &PartitionState::has_failed);
}

FetchWait& FetchSession::wait() {
  if (!wait_)
    wait_.emplace(context_.node().reactor(), context_.node().log(), context_.part<LateGroups>(),
                  states_, set_.positions());
  return *wait_;
}

bool FetchSession::follow_catalog() {
  const CatalogIndex index = context_.catalog().index();
  if (std::exchange(checked_at_, index) == index) return false;
  recheck_partitions(context_, states_);
  return true;
}

void FetchSession::note_report(std::size_t slot, const FetchResponse::Partition& report) {
  set_.note_report(slot, report);
  if (states_[slot].has_failed()) is_intact_ = false;
}

}  // namespace warren::kafka
