#include "broker/migration/amqp10/read_planner.h"

#include <algorithm>
#include <utility>

#include "broker/migration/amqp10/message_views.h"

namespace warren::migration {

namespace {

constexpr std::size_t max_sighting_bytes = 16u << 20;
// More than the longest sequence of failures and repetitions that one message can need.
constexpr int max_idle_passes = 8;
constexpr const char* count_headers[] = {"x-acquired-count", "x-delivery-count"};

Protocol other_than(Protocol protocol) {
  return protocol == Protocol::amqp091 ? Protocol::amqp10 : Protocol::amqp091;
}

amqp::FieldTable headers_in(std::string_view properties) {
  return amqp::headers_of(amqp::scan_properties(properties).value());
}

// How often a quorum queue has requeued the message.
std::uint64_t requeues_of(const Message& message) {
  if (!message.redelivered) return 0;
  const amqp::FieldTable headers = headers_in(message.properties);
  for (const char* name : count_headers)
    if (const auto count = headers.as_integer(name); count > 0)
      return static_cast<std::uint64_t>(*count);
  return 0;
}

// Gives `properties` the counts of deliveries that `counts` has.
std::string with_counts(std::string_view properties, const amqp::FieldTable& counts) {
  amqp::BasicProperties decoded = amqp::decode_properties(properties).value();
  if (!decoded.headers) return std::string(properties);
  bool has_erased = false;
  for (const char* name : count_headers) {
    if (const amqp::FieldValue* count = counts.find(name))
      decoded.headers->set(name, *count);
    else
      has_erased |= decoded.headers->erase(name);
  }
  if (has_erased && decoded.headers->empty()) decoded.headers.reset();
  return amqp::encode_properties(decoded);
}

}  // namespace

bool ReadPlanner::is_stuck() const {
  return idle_passes_ >= max_idle_passes;
}

std::optional<ReadPlanner::Pass> ReadPlanner::next(std::uint64_t wanted) {
  progress_ = {};
  if (is_stuck()) return std::nullopt;
  const std::uint64_t most = recovery_.single_passes > 0 ? 1 : options_.window;
  if (!sightings_.empty()) {
    const Protocol protocol = sightings_.front().taken_over;
    const auto end = std::ranges::find(sightings_, other_than(protocol), &Sighting::taken_over);
    return pass_ = {protocol, std::min<std::uint64_t>(most, end - sightings_.begin()), false};
  }
  if (is_drained_ || seen_ >= wanted) return std::nullopt;
  const std::uint64_t fitting = max_sighting_bytes / largest_bytes_;
  return pass_ = {options_.first, std::min({most, batch_, fitting, wanted - seen_}), true};
}

bool ReadPlanner::take(Message& message) {
  ++progress_.arrived;
  if (pass_.protocol == Protocol::amqp10) complete_amqp10_delivery(message);
  const bool is_last = is_last_delivery(message);
  Sighting* first = find(Fingerprint(message));
  const bool is_new = first == nullptr;
  if (is_new) first = &sightings_.emplace_back(sighting_of(message));
  first->is_delivered = true;
  const bool is_complete = first->taken_over == pass_.protocol;
  if (!is_last && (is_new || !is_complete || progress_.is_blocked)) {
    progress_.is_blocked |= !is_new;
    return false;
  }
  at_last_delivery_ += is_complete ? 0 : 1;
  first->is_taken = true;
  ++progress_.taken;
  join(message, *first);
  return true;
}

ReadPlanner::Sighting ReadPlanner::sighting_of(Message& message) {
  ++seen_;
  restore_redelivered(message);
  largest_bytes_ = std::max(largest_bytes_, message.properties.size() + message.native.size());
  const bool has_second_view = pass_.protocol == Protocol::amqp091
                                   ? is_readable_over_amqp10(message)
                                   : is_readable_over_amqp091(message);
  Sighting seen{.fingerprint = Fingerprint(message),
                .seen_over = pass_.protocol,
                .taken_over = has_second_view ? other_than(pass_.protocol) : pass_.protocol,
                .redelivered = message.redelivered,
                .properties = message.properties,
                .native = message.native,
                .body_bytes = message.body.size()};
  // This is either another message, or its views differ unexpectedly. A further pass tells which.
  if (pass_.is_preview || progress_.cursor == sightings_.size()) return seen;
  Sighting& expected = sightings_[progress_.cursor];
  if (expected.seen_over == pass_.protocol || !expected.fingerprint.resembles(seen.fingerprint))
    return seen;
  seen.is_second_attempt = true;
  if (!expected.redelivered && std::exchange(seen.redelivered, false) && options_.is_quorum)
    seen.properties = with_counts(seen.properties, {});
  expected.is_delivered = expected.is_taken = true;
  progress_.is_blocked = true;
  recovery_.single_passes = std::max<std::uint64_t>(recovery_.single_passes, sightings_.size());
  return seen;
}

ReadPlanner::Sighting* ReadPlanner::find(const Fingerprint& fingerprint) {
  std::size_t& cursor = progress_.cursor;
  while (cursor < sightings_.size() && sightings_[cursor].is_delivered)
    ++cursor;
  for (std::size_t at = cursor; at < sightings_.size(); ++at) {
    Sighting& seen = sightings_[at];
    const bool is_confirmed = seen.is_second_attempt && seen.fingerprint.resembles(fingerprint);
    if (!seen.is_delivered && (is_confirmed || seen.fingerprint.matches(fingerprint))) return &seen;
  }
  return nullptr;
}

bool ReadPlanner::is_last_delivery(const Message& message) const {
  return options_.delivery_limit && requeues_of(message) >= *options_.delivery_limit;
}

// A failure of the source marks every message that it had assigned to the migration. A queue
// delivers in order, so none behind an undelivered one has reached a client.
void ReadPlanner::restore_redelivered(Message& message) {
  const std::uint8_t priority = amqp::scan_properties(message.properties)->priority.value_or(0);
  const bool is_counted = options_.is_quorum && message.redelivered;
  const std::uint64_t requeues = is_counted ? requeues_of(message) : 0;
  // Over AMQP 1.0, a dead letter has the mark from the start.
  if (is_counted && requeues == 0) message.redelivered = false;
  const bool is_marked_by_failure = (recovery_.has_just_failed && requeues == 1) ||
                                    (recovery_.has_failed && recovery_.undelivered_from[priority]);
  if (message.redelivered && is_marked_by_failure && !options_.has_other_consumers) {
    message.redelivered = false;
    if (options_.is_quorum) message.properties = with_counts(message.properties, {});
  }
  if (!message.redelivered) recovery_.undelivered_from.set(priority);
}

void ReadPlanner::join(Message& message, const Sighting& first) const {
  message.redelivered = first.redelivered;
  const bool has_both = first.seen_over != pass_.protocol;
  if (first.seen_over == pass_.protocol ||
      (first.seen_over == Protocol::amqp091 && first.body_bytes == message.body.size())) {
    message.properties = first.properties;
  } else if (options_.is_quorum) {
    message.properties = with_counts(message.properties, headers_in(first.properties));
  }
  if (has_both && first.seen_over == Protocol::amqp10 && first.body_bytes == message.body.size())
    message.native = first.native;
}

void ReadPlanner::finish(bool has_failed) {
  idle_passes_ = progress_.taken > 0 ? 0 : idle_passes_ + 1;
  recovery_.single_passes -= std::min(recovery_.single_passes, progress_.taken);
  recovery_.has_just_failed = has_failed;
  recovery_.has_failed |= has_failed;
  // Each failure counts towards the delivery limit of the whole batch.
  if (has_failed && pass_.limit > 1 && (options_.is_quorum || !pass_.is_preview))
    recovery_.single_passes = pass_.limit;
  // These messages come again, and may have been moved.
  if (has_failed && progress_.taken > 0) recovery_.undelivered_from.reset();
  if (has_failed && pass_.is_preview) {
    options_.first = other_than(options_.first);
    batch_ = 1;
  } else if (has_failed && pass_.limit == 1) {
    sightings_.front().taken_over = sightings_.front().seen_over;
  } else if (pass_.is_preview) {
    is_drained_ = progress_.arrived < pass_.limit;
    batch_ = pass_.limit * (recovery_.has_failed ? 2 : 32);
  }
  drop_and_reorder(has_failed);
}

// Messages that do not come again have expired, or another consumer has taken them. Those that
// were left in this pass are at the head of the queue.
void ReadPlanner::drop_and_reorder(bool has_failed) {
  const bool counts_misses = !pass_.is_preview && !has_failed;
  const bool has_seen_all = progress_.arrived < pass_.limit;
  std::deque<Sighting> left, behind;
  for (std::uint64_t position = 0; Sighting & seen : sightings_) {
    const bool is_missed = position++ < pass_.limit && counts_misses && !seen.is_delivered;
    if (seen.is_taken || (is_missed && (++seen.misses > 1 || has_seen_all))) continue;
    if (!std::exchange(seen.is_delivered, false))
      behind.push_back(std::move(seen));
    else if (seen.is_second_attempt)  // it has the position of the first attempt
      left.push_front(std::move(seen));
    else
      left.push_back(std::move(seen));
  }
  std::ranges::move(behind, std::back_inserter(left));
  sightings_ = std::move(left);
}

}  // namespace warren::migration
