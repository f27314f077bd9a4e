#include "broker/queue/ages/message_ages.h"

#include <algorithm>
#include <cstddef>

#include "broker/queue/dispatch/dispatch_queue.h"
#include "broker/queue/state/queue_record.h"

namespace warren::queue {

namespace {

// Searches one priority level. Both functions return the first such message at or after `from`.
class LevelSearch {
 public:
  LevelSearch(LevelNumber number, const Level& level, const DispatchQueue* queue)
      : number_(number), messages_(level.messages), queue_(queue) {}

  std::optional<Message> first_ready(Ordinal from) const {
    if (queue_ == nullptr) return messages_.first(from);
    if (queue_->order->holds_back()) return first_available(from);
    const auto returned = queue_->returned->lower_bound(from);
    if (returned != queue_->returned->end() && level_of(returned->first) == number_)
      return messages_.find(returned->first);
    return first_available(std::max(from, queue_->cursor(number_)));
  }

  // It is nearly always among the first messages. Otherwise all checkouts are searched.
  std::optional<Message> first_unacknowledged(Ordinal from) const {
    if (queue_ == nullptr || (queue_->checkouts.held() == 0 && queue_->hold.reserved().empty()))
      return std::nullopt;
    constexpr std::size_t max_steps = 256;
    std::size_t steps = 0;
    std::optional<Message> found;
    messages_.for_each(from, [&](const Message& message) {
      if (is_unacknowledged(message)) found = message;
      const bool may_follow = queue_->passed(message.ordinal) || queue_->checkouts.ahead() > 0 ||
                              !queue_->hold.reserved().empty();
      return !found && may_follow && ++steps < max_steps;
    });
    return steps < max_steps ? found : search_checkouts(from);
  }

 private:
  std::optional<Message> first_available(Ordinal from) const {
    std::optional<Message> found;
    messages_.for_each(from, [&](const Message& message) {
      if (!queue_->is_unavailable(message)) found = message;
      return !found;
    });
    return found;
  }

  bool is_unacknowledged(const Message& message) const {
    const Checkout* checkout = queue_->checkouts.find(message.id);
    return checkout != nullptr ? !checkout->settling : queue_->hold.is_reserved(message.ordinal);
  }

  std::optional<Message> search_checkouts(Ordinal from) const {
    const auto reserved = queue_->hold.reserved().lower_bound(from);
    Ordinal first =
        reserved == queue_->hold.reserved().end() ? Ordinal(UINT64_MAX) : reserved->first;
    queue_->checkouts.for_each([&](MessageId, const Checkout& checkout) {
      if (!checkout.settling && checkout.ordinal >= from) first = std::min(first, checkout.ordinal);
    });
    return messages_.find(first);
  }

  const LevelNumber number_;
  const MessageList& messages_;
  const DispatchQueue* const queue_;
};

// The oldest of some messages. An unknown time sorts first, so it makes the age unknown.
class OldestMessage {
 public:
  // `first_from(ordinal)` finds the messages in question. Returns the first of the level.
  template <typename FirstFrom>
  std::optional<Message> add(LevelNumber number, const Level& level, FirstFrom first_from) {
    const std::optional<Message> first = first_from(first_of(number));
    if (!first) return first;
    ArrivalTimes::Reader arrivals(level.arrivals);
    for (std::optional<Message> next = first; next;) {
      const Stamp time = arrivals.time_of(next->ordinal);
      if (!message_ || time < time_) message_ = next, time_ = time;
      const std::optional<Ordinal> older = arrivals.next_before(time_);
      next = older ? first_from(*older) : std::nullopt;
    }
    return first;
  }

  const std::optional<Message>& message() const { return message_; }
  std::optional<std::uint64_t> age_ms(Stamp now) const {
    if (!time_) return std::nullopt;
    return now.value - std::min(now, time_).value;
  }

 private:
  std::optional<Message> message_;
  Stamp time_;
};

// Applications delay messages with a queue that has a TTL, a dead letter exchange and no consumer.
bool waits_for_expiry(const QueueRecord& record, const DispatchQueue* queue,
                      const Message& message) {
  return message.deadline && record.settings->dead_letters &&
         (queue == nullptr || queue->consumers.empty());
}

}  // namespace

MessageAges ages_of(const QueueRecord& record, const DispatchQueue* queue, Stamp now) {
  MessageAges ages;
  if (record.stream || (queue != nullptr && !queue->hold.may_deliver())) return ages;
  OldestMessage ready, unacknowledged;
  record.messages.for_each_level([&](LevelNumber number, const Level& level) {
    if (level.messages.empty()) return;
    const LevelSearch search(number, level, queue);
    const HeadMessages heads{
        ready.add(number, level, [&](Ordinal from) { return search.first_ready(from); }),
        unacknowledged.add(number, level,
                           [&](Ordinal from) { return search.first_unacknowledged(from); })};
    if (!ages.heads[0] && !ages.heads[1]) ages.heads = heads;
  });
  ages.ready_ms = ready.age_ms(now);
  ages.unacknowledged_ms = unacknowledged.age_ms(now);
  if (!ages.ready_ms || waits_for_expiry(record, queue, *ready.message())) return ages;
  const auto retry = record.retries->find(ready.message()->ordinal);
  ages.overdue_ms = retry == record.retries->end() ? *ages.ready_ms
                                                   : now.value - std::min(now, retry->second).value;
  return ages;
}

}  // namespace warren::queue
