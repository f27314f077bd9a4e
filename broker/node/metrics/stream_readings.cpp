#include "broker/node/metrics/stream_readings.h"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <tuple>
#include <utility>
#include <vector>

#include "broker/inspect/log/listed_streams.h"

namespace warren {

namespace {

// A consumer counts on its own node, and all else on the stream's leader.
void read_stream(const inspect::LogState& state, prometheus::Readings& readings) {
  const std::string& node = readings.node.self.name;
  prometheus::StreamReadings& streams = readings.streams;
  std::optional<std::uint64_t> of_consumers;
  for (const inspect::LogReader& reader : state.readers)
    if (const auto lag = state.lag_of(reader.position).records; lag && reader.node == node)
      of_consumers = std::max(of_consumers.value_or(0), *lag);
  if (of_consumers) streams.consumers.push_back({state.vhost, state.queue, *of_consumers});
  if (state.node != node) return;
  std::uint64_t of_offsets = 0;
  const std::vector<bool> connected = state.connected_offsets();
  for (std::size_t i = 0; i < state.offsets.size(); ++i)
    if (!connected[i]) of_offsets = std::max(of_offsets, state.lag_from(state.offsets[i].next()));
  streams.offsets.push_back({state.vhost, state.queue, of_offsets});
  if (auto worst = state.worst_lag(); worst && worst->behind > 0)
    streams.behind.push_back(*std::move(worst));
}

// REQUIRES: the states are sorted by stream.
void count_subscriptions(const std::vector<inspect::LogState>& states,
                         std::vector<prometheus::QueueReading>& queues) {
  for (prometheus::QueueReading& queue : queues) {
    const auto state =
        std::ranges::lower_bound(states, queue.info->id, {}, &inspect::LogState::stream);
    if (state != states.end() && state->stream == queue.info->id)
      queue.consumers += static_cast<std::uint64_t>(
          std::ranges::count_if(state->readers, &inspect::LogReader::is_subscription));
  }
}

}  // namespace

ReadingsDone adding_stream_readings(const prometheus::Scrape& scrape, inspect::Inspector& inspector,
                                    ReadingsDone done) {
  if (!scrape.wants_some("consumer") && !scrape.wants("queue_metrics")) return done;
  return [scrape, &inspector, done = std::move(done)](prometheus::Readings readings) {
    auto add = [scrape, done, readings = std::move(readings)](
                   const std::vector<inspect::LogState>& states) mutable {
      for (const inspect::LogState& state : states)
        if (scrape.wants_queue(state.vhost, state.queue)) read_stream(state, readings);
      readings.streams.is_complete =
          states.size() >= inspect::streams_in(*readings.catalog, {}).size();
      count_subscriptions(states, readings.queues);
      std::ranges::sort(readings.streams.behind, [](const auto& a, const auto& b) {
        return std::tie(b.records, a.vhost, a.queue) < std::tie(a.records, b.vhost, b.queue);
      });
      done(std::move(readings));
    };
    inspector.collect({}, inspect::Done<inspect::LogState>(std::move(add)));
  };
}

}  // namespace warren
