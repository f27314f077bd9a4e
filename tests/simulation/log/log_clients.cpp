#include "tests/simulation/log/log_clients.h"

#include <fmt/format.h>

#include <map>
#include <string>
#include <utility>
#include <vector>

namespace warren::simulation {

void LogClients::start() {
  is_running_ = true;
  step();
}

Process* LogClients::any_process() {
  const std::vector<NodeId> nodes = cluster_.serving();
  return nodes.empty() ? nullptr : cluster_.process(nodes[world_.draw(0, nodes.size() - 1)]);
}

const catalog::QueueInfo* LogClients::find_stream(Process& process, std::size_t stream) {
  const std::string name = fmt::format("log{}", stream);
  // The reactors of a node learn of a stream one after the other.
  if (process.catalog(1).queue("/", name) != nullptr) return process.catalog(0).queue("/", name);
  catalog::DeclareQueue command;
  command.vhost = "/";
  command.name = name;
  command.durable = true;
  command.arguments = {{"x-queue-type", "longstr", "stream"}};
  if (stream == limited) command.arguments.push_back({"x-max-length-bytes", "long", "6000"});
  command.node = process.node();
  command.incarnation = process.incarnation();
  process.definitions(0).define(std::move(command), [](const Result<catalog::Outcome>&) {});
  return nullptr;
}

void LogClients::step() {
  if (!is_running_) return;
  world_.after_us(world_.draw(5'000, 60'000), [this] { step(); });
  Process* process = any_process();
  if (process == nullptr) return;
  step_producer(*process, world_.draw(0, producers_.size() - 1));
  step_reader(*process, world_.draw(0, readers_.size() - 1));
  const std::size_t number = world_.draw(unlimited, limited);
  if (const catalog::QueueInfo* stream = find_stream(*process, number))
    sequenced_[number].step(*process, *stream);
}

void LogClients::step_producer(Process& process, std::size_t number) {
  if (const auto producer = producers_[number].lock(); producer && !producer->is_closed()) {
    producer->step();
    if (world_.chance(60)) producer->close();
  } else if (const catalog::QueueInfo* stream = find_stream(process, number % 2)) {
    const auto next = std::make_shared<LogProducer>(world_, process.groups(world_.draw(0, 1)),
                                                    *stream, checkers_[number % 2], number);
    producers_[number] = next;
    process.keep(next);
  }
}

void LogClients::step_reader(Process& process, std::size_t number) {
  if (const auto reader = readers_[number].lock(); reader && !reader->is_closed()) {
    if (world_.chance(80)) reader->close();
  } else if (const catalog::QueueInfo* stream = find_stream(process, number % 2)) {
    LogChecker& checker = checkers_[number % 2];
    const Ordinal from(world_.draw(0, checker.known_end().value));
    const auto next = std::make_shared<LogReader>(cluster_, process, *stream, checker, from);
    readers_[number] = next;
    process.keep(next);
  }
}

void LogClients::finish() {
  if (!std::exchange(is_running_, false)) return;
  for (const auto& weak : producers_)
    if (const auto producer = weak.lock()) producer->close();
  for (SequencedProducer& producer : sequenced_)
    producer.disconnect();
  for (const auto& weak : readers_)
    if (const auto reader = weak.lock()) reader->close();
  for (const NodeId node : cluster_.serving())
    if (Process* process = cluster_.process(node); process != nullptr && !world_.failed())
      read_all(*process);
  compare_replicas(unlimited);
  compare_replicas(limited);
}

// A confirm has only the first offset of its batch, but readers get whole batches.
void LogClients::read_all(Process& process) {
  LogChecker& checker = checkers_[unlimited];
  const NodeId node = process.node();
  std::weak_ptr<LogReader> weak;
  const auto is_read = [&] {
    Process* present = cluster_.process(node);
    if (present == nullptr || !present->serving()) return true;  // it has left the cluster
    const catalog::QueueInfo* stream = present->catalog(0).queue("/", "log0");
    if (stream == nullptr || present->catalog(1).queue(stream->id) == nullptr)
      return !checker.known_end();
    auto reader = weak.lock();
    if (!reader || reader->is_closed()) {
      weak = reader = std::make_shared<LogReader>(cluster_, *present, *stream, checker, Ordinal());
      present->keep(reader);
    }
    return reader->position() >= checker.known_end();
  };
  if (!world_.run_until(is_read, Milliseconds(120'000)) && !world_.failed())
    return world_.violation(fmt::format("node {} cannot read a stream to its end", node));
  const auto reader = weak.lock();
  if (!reader || world_.failed()) return;
  reader->close();
  if (reader->position() >= checker.known_end()) checker.on_read_all(reader->expected());
}

void LogClients::compare_replicas(std::size_t stream) {
  std::map<EntryIndex, std::string> seen;
  for (const NodeId node : cluster_.serving()) {
    Process& process = *cluster_.process(node);
    const catalog::QueueInfo* info = process.catalog().queue("/", fmt::format("log{}", stream));
    const queue_group::QueueState* state = info == nullptr ? nullptr : process.state(info->group);
    if (state == nullptr) continue;
    ByteWriter bytes(state->machine().encoded_queue(info->id).value_or(""));
    state->machine().sequenced_producers().encode_slice(info->id, 0, SIZE_MAX, bytes);
    if (seen.try_emplace(state->applied(), bytes.str()).first->second != bytes.str())
      world_.violation(
          fmt::format("replicas of stream {} differ at {}", info->id, state->applied()));
  }
}

}  // namespace warren::simulation
