// Applies sequences of commands with boundary values to two catalogs, of which one is often loaded
// from its snapshot. Both must have the same outcomes, snapshots, routes, topics and queue
// settings.
#include <cstddef>
#include <cstdint>
#include <string>
#include <vector>

#include "broker/base/check.h"
#include "broker/catalog/catalog.h"
#include "broker/catalog/commands/command_codec.h"
#include "broker/catalog/policy/queue_settings.h"
#include "broker/catalog/topics/topic_description.h"
#include "tests/fuzz/commands/catalog_commands.h"

namespace warren::catalog {
namespace {

// Returns what nodes derive from the catalog. Much of it comes from indexes that are not stored.
std::string derived_from(const Snapshot& catalog) {
  ByteWriter out;
  catalog.for_each_queue([&](const QueueInfo& info) {
    ByteWriter settings;
    queue_settings(info, *catalog.policies()).encode(settings);
    ByteReader in(settings.str());
    CHECK(queue::Settings::decode(in).has_value(), "the queue's group would refuse its own entry");
    CHECK(is_local(info.group) || catalog.group(info.group) != nullptr);
    out.string(settings.str());
  });
  catalog.for_each_exchange([&](const ExchangeInfo& exchange) {
    for (const char* key : {"1", "a", "a.a"}) {
      std::vector<QueueId> queues;
      (void)catalog.route(exchange.vhost, exchange.name,
                          {.routing_key = key, .from_broker = true, .node = NodeId(1)}, queues);
      for (const QueueId id : queues) {
        CHECK(catalog.queue(id) != nullptr, "{} routes to a deleted queue", exchange.name);
        out.string(fmt::format("{} {} {}", exchange.name, key, id));
      }
    }
  });
  for (const Topic& topic : list_topics(catalog)) {
    CHECK(find_topic(catalog, topic.vhost(), topic.id()).value().name() == topic.name());
    out.string(topic_id_text(topic.id()));
    for (std::uint32_t number = 0; number < topic.partition_count(); ++number)
      out.string(topic.partition(number) != nullptr ? topic.partition(number)->name : "");
    for (const DescribedSetting& setting : describe_settings(catalog, topic, {}))
      if (setting.source != SettingSource::default_value) out.string(setting.value);
  }
  return out.take();
}

class CheckedCatalog {
 public:
  explicit CheckedCatalog(fuzz::Choices& choices) : draw_(choices) {}

  void run() {
    draw_.next_step();
    bootstrap();
    while (draw_.next_step()) {
      apply(CatalogCommands(draw_, *reference_.snapshot()).next());
      if (draw_.one_in(12)) restart();
    }
    restart();
  }

 private:
  void bootstrap() {
    const int newest = fuzz::Choices::is_compared_with_release() ? 4 : 5;
    const Level level(draw_.one_of({newest, newest, 4, 3, 2, 1}));
    Found found{.cluster_id = 1, .queue_groups = 3};
    for (std::uint32_t node = 1, count = draw_.one_of({3, 3, 1}); node <= count; ++node)
      found.nodes.push_back({fmt::format("n{}", node), NodeId(node), DiskId(node)});
    apply(found);
    for (const RegisterNode& node : found.nodes)
      apply(node);
    apply(RaiseLevel{level});
  }

  void apply(const Command& proposed) {
    const Command command = decode_command(encode_command(proposed)).value();
    const CatalogIndex index = reference_.index().next();
    const std::string outcome = encode_outcome(reference_.apply(index, command, Stamp()).outcome);
    const std::string other = encode_outcome(restarted_.apply(index, command, Stamp()).outcome);
    CHECK(other == outcome, "{:?} instead of {:?}", other, outcome);
    CHECK(decode_outcome(outcome).has_value());
    draw_.record(outcome);
  }

  void restart() {
    const std::string bytes = reference_.snapshot_octets();
    CHECK(restarted_.snapshot_octets() == bytes);
    Result<Catalog> loaded = Catalog::restore(bytes);
    CHECK(loaded.has_value(), "{}", loaded.error().text);
    restarted_ = *std::move(loaded);
    CHECK(restarted_.snapshot_octets() == bytes);
    const std::string derived = derived_from(*restarted_.snapshot());
    const std::string expected = derived_from(*reference_.snapshot());
    CHECK(derived == expected, "{:?} instead of {:?}", derived, expected);
    draw_.record(bytes);
  }

  fuzz::Choices& draw_;
  Catalog reference_, restarted_;
};

}  // namespace
}  // namespace warren::catalog

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  warren::fuzz::Choices choices(data, size);
  warren::catalog::CheckedCatalog(choices).run();
  choices.print_digest();
  return 0;
}
