// The names, arguments and topic settings in generated catalog commands.
#pragma once

#include <string>

#include "broker/catalog/commands/command.h"
#include "broker/catalog/topics/topic_settings.h"
#include "tests/fuzz/commands/choices.h"

namespace warren::fuzz {

inline std::string draw_object_name(Choices& draw) {
  if (!draw.one_in(3)) return draw.name();
  if (draw.one_in(16)) return std::string(draw.one_of({0, 249, 256}), 'n');
  return draw.one_of({"a-0", "a-0", "a-1", "b-0", "amq.topic", "amq.gen-a", "jms.durable.a",
                      "mqtt-subscription-aqos1", "mqtt-subscription-a-shared"});
}

inline catalog::Argument integer_named(Choices& draw, const char* name) {
  const std::int64_t value = draw.number<std::int64_t>(INT64_MAX);
  return {name, "long", std::to_string(draw.one_in(8) ? -1 - value : value)};
}

inline catalog::Argument draw_queue_argument(Choices& draw) {
  if (draw.one_in(2))
    return integer_named(
        draw,
        draw.one_of({"x-message-ttl", "x-expires", "x-max-length", "x-max-length-bytes",
                     "x-max-priority", "x-delivery-limit", "x-consumer-timeout",
                     "x-consumer-disconnected-timeout", "x-delayed-retry-min",
                     "x-delayed-retry-max", "x-delayed-retry-multiplier", "x-cache-size",
                     "x-cache-ttl", "x-initial-cluster-size", "x-quorum-initial-group-size"}));
  if (draw.one_in(2))
    return {draw.one_of({"x-dead-letter-exchange", "x-dead-letter-routing-key", "x-compaction-key",
                         "x-queue-affinity", "x-alternate-exchange", "x-jms-no-local"}),
            "longstr", draw_object_name(draw)};
  return draw.one_of<catalog::Argument>(
      {{"x-max-age", "longstr", std::to_string(draw.number(UINT64_MAX)) + "Y"},
       {"x-delay-levels", "longstr", std::to_string(draw.number(UINT64_MAX)) + "h 1s"},
       {"x-overflow", "longstr", "reject-publish"},
       {"x-dead-letter-strategy", "longstr", "at-least-once"},
       {"x-delayed-retry-type", "longstr", "all"},
       {"x-order-key", "longstr", "header:" + draw.name()},
       {"x-jms-selector", "longstr", "a = 1"},
       {"x-message-deduplication", "bool", "true"},
       {"x-single-active-consumer", "bool", "true"}});
}

inline catalog::Arguments draw_queue_arguments(Choices& draw) {
  catalog::Arguments arguments;
  while (draw.one_in(2))
    arguments.push_back(draw_queue_argument(draw));
  return arguments;
}

// For exchanges and bindings.
inline catalog::Argument draw_routing_argument(Choices& draw) {
  return draw.one_of<catalog::Argument>(
      {integer_named(draw, "x-stream-partition-order"),
       integer_named(draw, draw.one_of({"x-recent-history-length", "x-max-hops"})),
       {"x-super-stream", "bool", "true"},
       {"x-match", "longstr", draw.one_of({"all", "any", "any-with-x"})},
       {"x-delayed-type", "longstr", draw.one_of({"topic", "x-consistent-hash"})},
       {draw.one_of({"alternate-exchange", "hash-header", "key"}), "longstr", draw.name()}});
}

inline catalog::TopicSetting draw_topic_setting(Choices& draw) {
  if (draw.one_in(3)) return {"cleanup.policy", draw.one_of({"compact", "compact,delete"})};
  const catalog::Argument number = integer_named(
      draw, draw.one_of({"retention.ms", "retention.bytes", "delete.retention.ms",
                         "min.compaction.lag.ms", "max.compaction.lag.ms", "max.message.bytes",
                         "min.cleanable.dirty.ratio", "message.timestamp.after.max.ms"}));
  return {number.name, number.value};
}

}  // namespace warren::fuzz
