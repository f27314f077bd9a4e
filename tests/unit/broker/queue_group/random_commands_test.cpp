// Applies seeded sequences of valid commands with boundary values to queues and streams of every
// kind. --gtest_random_seed=N selects other sequences.
#include <gtest/gtest.h>

#include <deque>

#include "broker/amqp_codec/properties.h"
#include "broker/queue/state/invariants.h"
#include "broker/queue_group/parts/stream_bounds_part.h"
#include "tests/unit/broker/queue_group/snapshotted_group.h"

namespace warren::queue_group {
namespace {

class RandomCommands {
 public:
  explicit RandomCommands(std::uint64_t seed) : group_(8, seed, {StreamBoundsPart::type()}) {
    group_.apply({.stamp = Stamp(1'800'000'000'000)});
    group_.reach_level_4();
    for (std::uint64_t id = 1; id <= topic; ++id)
      group_.create(QueueId(id), settings_of(QueueId(id)));
  }

  // Returns what is wrong afterwards, or nothing.
  std::string step() {
    if (one_in(8)) {
      const Stamp later = group_.reference.stamp().next(std::min(number(), 30 * day_ms));
      group_.apply({.stamp = later});
    } else if (one_in(12)) {
      const QueueId id = any_queue();
      ByteWriter settings;
      settings_of(id).encode(settings);
      group_.apply({.configures = {{id, settings.take()}}});
    } else {
      for (std::uint64_t left = 1 + group_.draw(3); left > 0; --left)
        add_command();
      if (!decode_batch(encode_batch(CatalogIndex(1), commands_))) return "a command is malformed";
      group_.send(std::exchange(commands_, {}));
    }
    if (one_in(10)) group_.snapshot();
    if (one_in(10) && !group_.restart()) return "the snapshot cannot be loaded";
    if (group_.state->digest() != group_.reference.digest()) return "the replicas differ";
    return broken_invariant(group_.state->machine());
  }

 private:
  // The ids of the queues.
  static constexpr std::uint64_t prioritised = 2, ordered = 3, compacted = 4, topic = 6;
  static constexpr std::uint64_t day_ms = 86'400'000;

  bool one_in(std::uint64_t count) { return group_.draw(count) == 0; }
  QueueId any_queue() { return QueueId(1 + group_.draw(topic)); }
  std::uint64_t number() {
    constexpr std::uint64_t bounds[] = {0, 9, 999, day_ms, 7 * day_ms, UINT32_MAX, 3649 * day_ms};
    return bounds[group_.draw(std::size(bounds))] + group_.draw(3);
  }
  std::optional<std::uint64_t> limit() {
    return one_in(2) ? std::optional(number()) : std::nullopt;
  }

  queue::Settings settings_of(QueueId id) {
    queue::Settings settings;
    if (id.value >= compacted) {
      settings.stream = {.max_octets = limit(),
                         .max_age_ms = limit(),
                         .compaction_key = id.value == compacted ? "key" : "",
                         .may_become_empty = id.value == topic};
      return settings;
    }
    settings.strict_priorities = settings.counts_returns = id.value == prioritised;
    settings.order_key = id.value == ordered ? "key" : "";
    settings.message_ttl_ms = limit();
    settings.delivery_limit = limit();
    settings.duplicates.keys = group_.draw(3);
    if (one_in(2)) settings.dead_letters = {.vhost = "/", .queue = "q"};
    if (one_in(2)) settings.retry = {queue::RetryKind::all, 1 + number()};
    return settings;
  }

  void add_command() {
    if (!one_in(4)) return add_publish();
    const QueueId id = any_queue();
    if (id.value >= compacted) {
      const queue::StreamTrim trim{id, one_in(2) ? std::optional(Ordinal(number())) : std::nullopt};
      commands_.emplace_back(queue::PartCommand{{}, queue::stream_bounds_part_id, trim.encode()});
    } else if (const auto found = group_.messages(id, group_.draw(3), 1); !found.empty()) {
      const auto kind = static_cast<queue::SettleKind>(group_.draw(5));
      commands_.emplace_back(queue::Settle{{}, id, kind, {{found.front(), {Term(1), 1}}}});
    } else {
      commands_.emplace_back(queue::Purge{{}, id});
    }
  }

  void add_publish() {
    queue::Publish publish;
    publish.queues = {any_queue()};
    const amqp::FieldTable headers{{"key", std::to_string(group_.draw(3))}};
    publish.content.properties = texts_.emplace_back(amqp::encode_properties({.headers = headers}));
    publish.content.body = one_in(4) ? "" : "body";
    publish.priority = static_cast<std::uint8_t>(number());
    publish.ttl_ms = limit();
    if (one_in(3))
      set_restored(publish);
    else
      set_headers(publish);
    // No node proposes a large message that its topic drops at once: see http::limit_ages().
    if (one_in(5) && !(publish.restored && publish.queues.front().value == topic)) {
      publish.upload = queue::UploadId(texts_.size());
      publish.upload_octets = one_in(5) ? 8 : 4;
      commands_.emplace_back(queue::Part{{}, publish.upload, {.body = "part"}});
    }
    commands_.emplace_back(std::move(publish));
  }

  void set_headers(queue::Publish& publish) {
    if (one_in(2)) publish.queues.push_back(any_queue());
    if (one_in(4)) publish.delay_ms = number();
    if (one_in(4)) publish.duplicate = {1, group_.draw(4)};
    if (one_in(4)) publish.sequence = {"publisher", number()};
    if (one_in(4))
      publish.preparation = {
          {1, group_.draw(2)}, 1000, static_cast<queue::PrepareStep>(1 + group_.draw(3))};
  }

  void set_restored(queue::Publish& publish) {
    const auto as = static_cast<queue::RestoredAs>(1 + group_.draw(7));
    publish.restored = {.number = number(), .duration_ms = number(), .as = as};
    if (as >= queue::RestoredAs::copied_in_place || one_in(2))
      publish.restored.position = {texts_.size(), 0};
    if (as != queue::RestoredAs::in_stream || one_in(2)) return;
    const log::BatchHeader batch{.records = 3, .entries = 3};
    publish.content = {.body = "records", .native = texts_.emplace_back(batch.encode())};
  }

  SnapshottedGroup group_;
  std::vector<queue::ClientCommand> commands_;
  std::deque<std::string> texts_;  // that the commands point into
};

TEST(RandomCommandSequences, KeepTheInvariantsAndSurviveRestarts) {
  constexpr std::uint64_t seeds = 100;
  const std::uint64_t first = seeds * GTEST_FLAG_GET(random_seed);
  for (std::uint64_t seed = first; seed < first + seeds; ++seed) {
    RandomCommands commands(seed);
    for (int step = 0; step < 200; ++step)
      ASSERT_EQ(commands.step(), "") << "seed " << seed << ", step " << step;
  }
}

}  // namespace
}  // namespace warren::queue_group
