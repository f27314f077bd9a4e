#include "tests/simulation/clients/retainers.h"

#include <fmt/format.h>

#include <string>
#include <utility>
#include <vector>

#include "broker/base/mqtt_slice.h"
#include "broker/service/retained/store_access.h"
#include "tests/simulation/clients/key.h"
#include "tests/simulation/clients/publishing_channel.h"

namespace warren::simulation {

namespace {

constexpr std::uint64_t first_retained_publisher = std::uint64_t{1} << 58;

}  // namespace

void Retainers::step() {
  if (is_stopped_) return;
  world_.after_us(world_.draw(10'000, 100'000), [this] { step(); });
  const std::vector<NodeId> nodes = cluster_.serving();
  if (nodes.empty()) return;
  Process& process = *cluster_.process(nodes[world_.draw(0, nodes.size() - 1)]);
  const std::uint64_t reactor = world_.draw(0, 1);
  const catalog::QueueInfo* store = process.catalog(reactor).retained_store("/");
  if (store == nullptr)
    return service::declare_retained_store(process.definitions(reactor), "/",
                                           [](const Result<void>&) {});
  Reader& reader = readers_[world_.draw(0, readers_.size() - 1)];
  if (reader.scan || world_.chance(700)) return write(process, reactor);
  const service::RetainedScan::Ports ports{process.reactor(reactor), process.groups(reactor),
                                           std::make_shared<service::MemoryBudget>()};
  std::vector<std::string> filters{"0/+", "1/#"};
  if (world_.chance(500)) filters = {"#"};
  reader = {process.node(), world_.now(),
            std::make_unique<service::RetainedScan>(ports, *store, filters)};
  read(reader);
}

// A topic has one awaited publish at a time, so its confirmed versions are in the order of the log.
void Retainers::write(Process& process, std::uint64_t reactor) {
  const std::size_t topic = world_.draw(0, topic_count - 1);
  std::deque<Write>& history = writes_[topic];
  if (!history.empty() && history.back().is_awaited) return;
  Publication message{.exchange = "amq.topic"};
  if (!world_.chance(200))
    message.body = Key{first_retained_publisher + topic, history.size()}.octets();
  append_mqtt_slice(message.native,
                    {.retain = true, .topic = fmt::format("{}/{}", topic % 2, topic)});
  if (world_.chance(100)) message.properties.expiration = "300";
  Write& attempt = history.emplace_back();
  attempt.vanishes = message.body.empty() || message.properties.expiration;
  PublishingChannel channel(cluster_, process, reactor);
  const auto done = [this, &attempt, channel](service::PublishResult result) {
    attempt.is_awaited = false;
    if (service::is_confirmed(result)) attempt.confirmed_at = world_.now();
    world_.after_us(0, std::bind_front(&PublishingChannel::close, channel));
  };
  if (message.body.empty() || world_.chance(800)) return channel.publish(std::move(message), done);
  std::string part = std::exchange(message.body, {});
  channel.begin_upload(std::move(message), done);
  channel.add_part(std::move(part));
  channel.end_upload();
}

void Retainers::read(Reader& reader) {
  reader.scan->next([this, &reader](const Result<service::RetainedPage>& page) {
    if (!page) {
      if (world_.calm) world_.violation(page.error().text);
      return reader.scan.reset();
    }
    for (const queue::Content& message : page->messages) {
      const Key key = Key::parse(message.body);
      if (std::exchange(reader.versions.at(key.publisher - first_retained_publisher), key.sequence))
        world_.violation("a scan returned a retained topic twice");
      ++world_.tally["retained message read"];
    }
    if (!page->is_last) return read(reader);
    for (std::size_t topic = 0; topic < topic_count; ++topic)
      check(reader, topic);
    reader.scan.reset();
  });
}

// A publish that was not confirmed before the scan may take effect at any time.
void Retainers::check(const Reader& reader, std::size_t topic) {
  const std::deque<Write>& history = writes_[topic];
  std::optional<std::size_t> newest;
  bool may_have_changed = false;
  for (std::size_t version = 0; version < history.size(); ++version)
    if (history[version].confirmed_at < reader.began)
      newest = version;
    else
      may_have_changed = true;
  const std::optional<std::size_t> seen = reader.versions[topic];
  if (!seen && newest.value_or(0) > 0 && history[*newest].vanishes)
    ++world_.tally["retained topic read after its deletion"];
  if (seen && seen != newest && history.at(*seen).confirmed_at < reader.began)
    world_.violation(fmt::format("retained topic {} has the stale version {}", topic, *seen));
  if (!seen && newest && !history[*newest].vanishes && !may_have_changed)
    world_.violation(fmt::format("retained topic {} has lost version {}", topic, *newest));
}

void Retainers::on_node_lost(NodeId node) {
  for (Reader& reader : readers_)
    if (reader.node == node) reader.scan.reset();
}

}  // namespace warren::simulation
