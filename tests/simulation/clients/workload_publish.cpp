// Publishers: what they send, and how.
#include <fmt/format.h>

#include <algorithm>

#include "broker/base/bytes.h"
#include "tests/simulation/clients/workload.h"

namespace warren::simulation {

using namespace std::literals;

void Workload::publisher_step(std::size_t index) {
  Publisher& publisher = publishers_[index];
  if (!publishing_ && !publisher.upload) return;
  if (declared() && publisher.unconfirmed.size() < 40) publish(publisher);
  world_.after_us(world_.draw(3'000, 40'000), [this, index] { publisher_step(index); });
}

void Workload::publish(Publisher& publisher) {
  Process* process = cluster_.connect(publisher.channel, publisher.node);
  if (process == nullptr || !process->serving()) return;
  if (!again_.empty()) publish_again(publisher, *process);
  if (publisher.upload)
    upload_step(publisher, *process);
  else
    for (std::uint64_t burst = world_.draw(1, 4); burst > 0 && !publisher.upload; --burst)
      publish_one(publisher, *process);
}

void Workload::publish_one(Publisher& publisher, Process& process) {
  // Order is promised to a channel: each connection counts as a publisher of its own.
  Key key{publisher.channel, publisher.next_sequence++};
  bool fanout = world_.chance(200);
  std::size_t only = world_.draw(0, queues_.size() - 1);
  std::map<GroupId, std::vector<QueueId>> targets;
  std::size_t number = 0;
  for (const auto& [queue, group] : queues_)
    if ((fanout || number++ == only) && process.catalog(publisher.channel).queue(queue) != nullptr)
      targets[group].push_back(queue);
  if (world_.chance(60)) {
    publisher.upload = Upload{key, std::move(targets), 0, world_.draw(1, 4), 0};
    return;
  }
  Bytes body(key.octets() + std::string(world_.draw(0, 60), 'x'));
  for (auto& [group, queues] : targets) {
    queue::Publish publish;
    publish.content.owner = body.owner();
    publish.content.body = body.view();
    publish.queues.assign(queues.begin(), queues.end());
    publish.priority = priority_of(key.sequence);
    publish.delay_ms = delay(key, targets);
    // Whoever has no answer publishes again, and so does this one.
    const bool once = take_once(queues);
    if (once) publish.duplicate = {key.publisher, key.sequence};
    // Streams know a publisher by its numbers.
    const bool numbered = all_are(QueueKind::stream, queues);
    if (numbered) publish.sequence = {body.view().substr(0, body.view().find(':')), key.sequence};
    if (numbered ? key.sequence % 4 == 0 : once && world_.chance(300)) {
      ++world_.tally["published twice"];
      publisher.unconfirmed[publisher.next_tag] = {key, queues};
      submit_publish(publisher, process, group, publish);
    }
    publisher.unconfirmed[publisher.next_tag] = {key, queues};
    submit_publish(publisher, process, group, std::move(publish));
  }
}

bool Workload::all_are(QueueKind kind, const std::vector<QueueId>& queues) const {
  return std::ranges::all_of(
      queues, [&](QueueId queue) { return cluster_.checkers.kind_of(queue) == kind; });
}

bool Workload::take_once(const std::vector<QueueId>& queues) const {
  return all_are(QueueKind::takes_once, queues);
}

void Workload::note_lost(const Key& key, const std::vector<QueueId>& queues) {
  if (take_once(queues)) again_.push_back({key, queues});
}

// On any channel: the queue has it already, or takes it now.
void Workload::publish_again(Publisher& publisher, Process& process) {
  const Again again = std::move(again_.front());
  again_.pop_front();
  ++world_.tally["published again"];
  cluster_.checkers.on_repeated(again.key);
  const Bytes body(again.key.octets());
  queue::Publish publish;
  publish.content.owner = body.owner();
  publish.content.body = body.view();
  publish.queues.assign(again.queues.begin(), again.queues.end());
  publish.duplicate = {again.key.publisher, again.key.sequence};
  publisher.unconfirmed[publisher.next_tag] = {again.key, again.queues};
  submit_publish(publisher, process, queues_.at(again.queues.front()), std::move(publish));
}

// Its order is promised where others have it as well.
std::uint64_t Workload::delay(const Key& key,
                              const std::map<GroupId, std::vector<QueueId>>& targets) {
  if (targets.size() != 1 || targets.begin()->second.size() != 1) return 0;
  const QueueId queue = targets.begin()->second.front();
  if (cluster_.checkers.kind_of(queue) != QueueKind::delays) return 0;
  const std::uint64_t delay_ms = delay_of(key.sequence);
  if (delay_ms > 0) cluster_.checkers.on_delayed(key, queue, delay_ms);
  return delay_ms;
}

void Workload::submit_publish(Publisher& publisher, Process& process, GroupId group,
                              queue::Publish publish) {
  publish.origin = {publisher.channel, publisher.next_tag++};
  const std::uint64_t sequence = Key::parse(publish.content.body).sequence;
  const bool has_keys = std::ranges::any_of(kinds_, is_ordered);
  publish.content.routing_key =
      has_keys ? "0123456"sv.substr(order_key_of(sequence), 1) : published_key;
  publish.content.properties = properties_of(sequence);
  add_native_slice(publish.content);
  publish.persistent = true;
  process.groups(publisher.channel).submit(group, {queue::ClientCommand(std::move(publish))});
  ++published_;
}

bool Workload::publish_timed() {
  bool any = false;
  for (const auto& [queue, group] : queues_) {
    if (!keeps_until_its_time(cluster_.checkers.kind_of(queue))) continue;
    any = true;
    // One that stays for a shorter time would wait behind one that stays for longer.
    publish_later(queue, group, 0ms, Milliseconds(world_.draw(5'000, 60'000)));
    for (int i = 0; i < 3; ++i)
      publish_later(queue, group, Milliseconds(world_.draw(5'000, 60'000)), 0ms);
  }
  return any;
}

void Workload::publish_later(QueueId queue, GroupId group, Milliseconds delay, Milliseconds ttl) {
  Publisher once;
  Process* process = cluster_.connect(once.channel, once.node);
  if (process == nullptr || !process->serving()) return;
  const Key key{once.channel, 1};
  cluster_.checkers.timed.on_published(key, queue, delay, ttl);
  const Bytes body(key.octets());
  queue::Publish publish;
  publish.content.owner = body.owner();
  publish.content.body = body.view();
  publish.queues = {queue};
  publish.priority = priority_of(key.sequence);
  publish.delay_ms = static_cast<std::uint64_t>(delay.count());
  if (ttl > 0ms) publish.ttl_ms = static_cast<std::uint64_t>(ttl.count());
  submit_publish(once, *process, group, std::move(publish));
}

// --- Large bodies.

void Workload::upload_step(Publisher& publisher, Process& process) {
  if (world_.faulty && world_.chance(20)) {
    ++world_.tally["upload abandoned"];
    process.close(publisher.channel);
    publisher.channel = 0;
    publisher.unconfirmed.clear();
    publisher.upload.reset();
  } else if (publisher.upload->parts < publisher.upload->wanted) {
    send_part(publisher, process);
  } else {
    end_upload(publisher, process);
  }
}

void Workload::send_part(Publisher& publisher, Process& process) {
  Upload& upload = *publisher.upload;
  Bytes octets(fmt::format("{}part {}:{}", upload.key.octets(), upload.parts++,
                           std::string(world_.draw(0, 300), 'p')));
  upload.octets += octets.size();
  for (const auto& [group, queues] : upload.targets) {
    queue::Part part;
    part.origin = {publisher.channel, 0};
    part.upload = queue::upload_of(publisher.channel, 0);
    part.octets.owner = octets.owner();
    part.octets.body = octets.view();
    process.groups(publisher.channel).submit(group, {queue::ClientCommand(std::move(part))});
  }
}

void Workload::end_upload(Publisher& publisher, Process& process) {
  Upload upload = *std::exchange(publisher.upload, std::nullopt);
  ++world_.tally["large published"];
  Bytes end(fmt::format("{}end of {}", upload.key.octets(), upload.parts));
  for (const auto& [group, queues] : upload.targets) {
    queue::Publish publish;
    publish.content.owner = end.owner();
    publish.content.body = end.view();
    publish.queues.assign(queues.begin(), queues.end());
    publish.upload = queue::upload_of(publisher.channel, 0);
    publish.upload_octets = upload.octets;
    publish.priority = priority_of(upload.key.sequence);
    publish.delay_ms = delay(upload.key, upload.targets);
    if (take_once(queues)) publish.duplicate = {upload.key.publisher, upload.key.sequence};
    publisher.unconfirmed[publisher.next_tag] = {upload.key, queues};
    submit_publish(publisher, process, group, std::move(publish));
  }
}

}  // namespace warren::simulation
