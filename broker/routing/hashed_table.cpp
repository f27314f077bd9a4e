#include "broker/routing/hashed_table.h"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <charconv>
#include <optional>
#include <utility>

#include "broker/base/check.h"
#include "broker/routing/stable_hash.h"

namespace warren::routing {

namespace {

constexpr std::uint64_t points_a_unit = 8;
constexpr std::uint64_t probes = 21;  // the fullest target has a twentieth more than its share
constexpr std::array<std::string_view, 3> hashed_properties{"correlation_id", "message_id",
                                                            "timestamp"};

// Nothing: no positive integer.
std::optional<std::uint64_t> parse_weight(std::string_view text) {
  std::uint64_t weight = 0;
  const auto [end, fault] = std::from_chars(text.data(), text.data() + text.size(), weight);
  if (fault == std::errc::result_out_of_range) return HashedTable::most_weight + 1;
  if (fault != std::errc{} || end != text.data() + text.size() || weight == 0) return std::nullopt;
  return weight;
}

const HeaderField* find_field(std::span<const HeaderField> arguments, std::string_view name) {
  auto found = std::ranges::find(arguments, name, &HeaderField::name);
  return found == arguments.end() ? nullptr : &*found;
}

std::uint64_t position_of(std::string_view exchange, std::uint64_t hash_id, std::uint64_t number) {
  // Mixed one after the other: small numbers side by side would meet in each other's places.
  return stable_hash(exchange, hash_mix(hash_mix(hash_id, 0), number));
}

// By their digits, as RabbitMQ has its bindings in order.
bool is_before(std::uint64_t one, std::uint64_t other) {
  return fmt::to_string(one) < fmt::to_string(other);
}

}  // namespace

Result<HashOn> HashOn::from(std::span<const HeaderField> arguments) {
  const HeaderField* header = find_field(arguments, "hash-header");
  const HeaderField* property = find_field(arguments, "hash-property");
  for (const HeaderField* field : {header, property})
    if (field != nullptr && field->type != "longstr")
      return fail(ReplyCode::precondition_failed,
                  fmt::format("invalid type '{}' for arg '{}'", field->type, field->name));
  if (header != nullptr && property != nullptr)
    return fail(ReplyCode::precondition_failed,
                "hash-header and hash-property are mutually exclusive");
  if (header != nullptr) return HashOn{What::header, header->value};
  if (property == nullptr) return HashOn{};
  if (std::ranges::find(hashed_properties, property->value) == hashed_properties.end())
    return fail(ReplyCode::precondition_failed,
                fmt::format("Unsupported property: {}", property->value));
  return HashOn{What::property, property->value};
}

Result<void> HashedTable::check(std::string_view routing_key) const {
  if (choice_ != Choice::consistent) return {};
  const std::optional<std::uint64_t> weight = parse_weight(routing_key);
  if (!weight)
    return fail(
        ReplyCode::precondition_failed,
        fmt::format("The binding key must be an integer greater than 0: '{}'", routing_key));
  if (*weight > most_weight - std::min(total_weight_, most_weight))
    return fail(ReplyCode::precondition_failed,
                fmt::format("The binding keys of an exchange of type x-consistent-hash are "
                            "weights, whose sum must not exceed {}",
                            most_weight));
  return {};
}

std::uint64_t HashedTable::weight_of(std::string_view routing_key) const {
  if (choice_ != Choice::consistent) return 1;
  const std::optional<std::uint64_t> weight = parse_weight(routing_key);
  CHECK(weight.has_value(), "unchecked weight '{}'", routing_key);
  return *weight;
}

// Two queues with one hash id would have the same points, and one of them would get no message.
std::uint64_t HashedTable::choose_hash_id(QueueId queue, std::uint64_t wanted) const {
  constexpr std::uint64_t step = std::uint64_t{1} << 40;  // above all queue ids
  const auto is_taken = [this](std::uint64_t hash_id) {
    const std::uint64_t first = position_of("", hash_id, 0);
    return !ring_.empty() && ring_.at_or_after(first).position == first;
  };
  std::uint64_t chosen = wanted != 0 ? wanted : queue.value;
  if (const Row* row = rows_.find({queue, {}}))
    chosen = row->hash_id;
  else
    while (is_taken(chosen))
      chosen += step;
  return chosen == queue.value ? 0 : chosen;
}

void HashedTable::add(const Target& target, std::string_view routing_key, std::uint64_t hash_id) {
  const Row* row = rows_.find(target);
  std::vector<Weight> weights = row == nullptr ? std::vector<Weight>() : row->weights;
  const std::uint64_t value = weight_of(routing_key);
  const auto at = std::ranges::lower_bound(weights, value, is_before, &Weight::value);
  if (at != weights.end() && at->value == value)
    ++at->bindings;
  else
    weights.insert(at, {value, 1});
  total_weight_ += value;
  if (row != nullptr) hash_id = row->hash_id;
  put(target, std::move(weights), hash_id != 0 ? hash_id : target.queue.value);
}

void HashedTable::remove(const Target& target, std::string_view routing_key) {
  const Row* row = rows_.find(target);
  if (row == nullptr) return;
  std::vector<Weight> weights = row->weights;
  const std::uint64_t value = weight_of(routing_key);
  const auto at = std::ranges::lower_bound(weights, value, is_before, &Weight::value);
  if (at == weights.end() || at->value != value) return;
  if (--at->bindings == 0) weights.erase(at);
  total_weight_ -= value;
  put(target, std::move(weights), row->hash_id);
}

// Where nothing weighs, a target is one point, however many bindings lead there.
std::uint64_t HashedTable::points_of(std::span<const Weight> weights) const {
  if (weights.empty()) return 0;
  return choice_ == Choice::consistent ? weights.front().value * points_a_unit : 1;
}

void HashedTable::put(const Target& target, std::vector<Weight> weights, std::uint64_t hash_id) {
  auto owner = std::make_shared<const HashRing::Owner>(target.queue, std::string(target.exchange));
  const Row* row = rows_.find(target);
  const std::uint64_t from = row == nullptr ? 0 : points_of(row->weights);
  const std::uint64_t to = points_of(weights);
  HashRing::Points points;
  for (std::uint64_t n = std::min(from, to); n < std::max(from, to); ++n)
    points.push_back({position_of(target.exchange, hash_id, n), owner});
  if (to > from)
    ring_.add(std::move(points));
  else if (to < from)
    ring_.remove(std::move(points));
  if (!weights.empty())
    rows_.put(Row{owner->queue, owner->exchange, std::move(weights), hash_id});
  else
    rows_.erase(target);
}

// What is to be hashed and is not there is as good as empty: such messages stay together.
std::uint64_t HashedTable::key_of(const Message& message) const {
  switch (on_.what) {
    case HashOn::What::routing_key:
      return stable_hash(message.routing_key);
    case HashOn::What::header:
      if (message.headers != nullptr)
        if (auto value = message.headers->lookup(on_.name)) return stable_hash(value->value);
      break;
    case HashOn::What::property:
      if (message.headers != nullptr)
        if (auto value = message.headers->property(on_.name)) return stable_hash(*value);
      break;
  }
  return stable_hash({});
}

const HashRing::Point& HashedTable::owner_of(std::uint64_t key) const {
  const HashRing::Point* closest = nullptr;
  std::uint64_t distance = 0;
  for (std::uint64_t probe = 0; probe < probes; ++probe) {
    const std::uint64_t position = hash_mix(key, probe);
    const HashRing::Point& point = ring_.at_or_after(position);
    if (closest != nullptr && point.position - position >= distance) continue;
    closest = &point;
    distance = point.position - position;
  }
  return *closest;
}

void HashedTable::match(const Message& message, Matched& matched) const {
  if (ring_.empty()) return;
  const HashRing::Point* chosen = nullptr;
  switch (choice_) {
    case Choice::consistent:
      chosen = &owner_of(key_of(message));
      break;
    case Choice::modulus: {
      std::uint64_t key = stable_hash(message.routing_key);
      for (const std::string& copy : message.copies)
        key = stable_hash(copy, key);
      chosen = &ring_.nth(key % ring_.size());
      break;
    }
    case Choice::random:
      chosen = &ring_.nth(scaled(message.random, ring_.size()));
      break;
  }
  if (chosen->owner->exchange.empty())
    matched.queues.push_back(chosen->owner->queue);
  else
    matched.exchanges.push_back(chosen->owner->exchange);
}

}  // namespace warren::routing
