// The kinds of queue, and the settings that catalog::queue_settings() can give to each.
#pragma once

#include <cstdint>
#include <string>

#include "broker/queue/settings.h"
#include "tests/fuzz/commands/choices.h"

namespace warren::fuzz {

// `retained` needs feature level 3, and those after it need level 4.
enum class QueueKind : std::uint8_t {
  classic,
  prioritised,
  quorum,
  stream,
  compacted,
  history,
  retained,
  ordered,
  topic,
  cleaned_topic
};

inline constexpr std::uint64_t max_ttl_ms = 3650 * day_ms;

inline queue::Retention draw_retention(Choices& draw, QueueKind kind, int level) {
  if (kind == QueueKind::history) return {.max_messages = 1 + draw.number()};
  if (kind == QueueKind::retained) return {.max_keys = draw.limit().value_or(UINT64_MAX)};
  queue::Retention stream{.max_octets = draw.limit(), .max_age_ms = draw.limit()};
  if (kind == QueueKind::compacted) stream.compaction_key = "key";
  if (kind == QueueKind::compacted || level < 4) return stream;
  // A plain stream can get the settings of a topic later.
  stream.may_become_empty = kind == QueueKind::topic || draw.one_in(2);
  stream.cleans_keys = (kind == QueueKind::cleaned_topic) != draw.one_in(4);
  if (!stream.cleans_keys) return stream;
  stream.dirty_permille = draw.number(1000u);
  stream.tombstone_age_ms = draw.limit().value_or(0);
  stream.min_compaction_lag_ms = draw.limit().value_or(0);
  stream.max_compaction_lag_ms = draw.limit();
  return stream;
}

inline queue::Settings draw_settings(Choices& draw, QueueKind kind, int level) {
  if (kind > QueueKind::quorum && kind != QueueKind::ordered)
    return {.stream = draw_retention(draw, kind, level)};
  queue::Settings settings{.overflow = draw.up_to(queue::Overflow::reject_publish_dlx),
                           .message_ttl_ms = draw.limit(max_ttl_ms),
                           .expires_ms = draw.limit(max_ttl_ms),
                           .max_length = draw.limit(),
                           .delivery_limit = draw.limit(),
                           .disconnected_timeout_ms = draw.limit()};
  settings.strict_priorities = settings.counts_returns = kind == QueueKind::quorum;
  if (kind == QueueKind::prioritised) settings.max_priority = draw.number<std::uint8_t>(255);
  if (kind == QueueKind::ordered) settings.order_key = "header:key";
  if (draw.one_in(2)) settings.duplicates = {1 + draw.number(), draw.limit()};
  if (!draw.one_in(3))
    settings.dead_letters = {
        "/", "q", draw.name(), {}, settings.overflow == queue::Overflow::reject_publish};
  if (draw.one_in(2))
    settings.retry = {static_cast<queue::RetryKind>(1 + draw.below(3)), 1 + draw.number(),
                      draw.limit(), draw.limit().value_or(0)};
  return settings;
}

}  // namespace warren::fuzz
