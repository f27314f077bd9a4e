#include "broker/service/stats/held_messages.h"

#include <algorithm>

#include "broker/service/channel.h"

namespace warren::service {

HeldByConsumer held_messages(const Channel& channel) {
  HeldByConsumer all;
  auto last = all.end();
  const auto add = [&](const Handed& handed) {
    if (handed.refused) return;  // the queue has taken it back
    const std::pair key(handed.queue, handed.consumer);
    if (last == all.end() || last->first != key) last = all.try_emplace(key).first;
    ++last->second.count;
    last->second.oldest_delivery = std::min(last->second.oldest_delivery, handed.at);
  };
  channel.subscriber().unacked().for_each(add);
  for (const Transaction::Settled& settled : channel.transactor().settled())
    add(settled.handed);
  return all;
}

bool may_hold_since(const Channel& channel, BootTime time) {
  return channel.subscriber().unacked().first_delivery() <= time ||
         !channel.transactor().settled().empty();
}

bool is_stuck(const HeldMessages& held, const ConsumerCounts& counts, Milliseconds limit,
              ClockReading now) {
  if (held.count == 0 || now.boot - held.oldest_delivery < limit) return false;
  const metrics::Period idle_from = std::min(counts.last_settled_in.next(), now.period);
  const Milliseconds idle((now.period.value - idle_from.value) * metrics::period_ms);
  const BootTime halfway = held.oldest_delivery + (now.boot - held.oldest_delivery) / 2;
  return idle >= limit || counts.last_settled_was_delivered > halfway;
}

}  // namespace warren::service
