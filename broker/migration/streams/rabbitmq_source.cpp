#include "broker/migration/streams/rabbitmq_source.h"

#include <algorithm>

#include "broker/records/filter_values.h"

namespace warren::migration {

namespace {

using stream_client::Chunk;

constexpr stream_client::SubscriptionId chunk_subscription{0};
constexpr std::uint16_t chunk_credit = 256;
constexpr std::chrono::seconds chunk_timeout{30};

}  // namespace

Outcome<> read_chunks(stream_client::BlockingClient& client, const std::string& stream,
                      std::uint64_t from, std::uint64_t last,
                      const std::function<Outcome<bool>(const Chunk&)>& visit) {
  Outcome<bool> wants_more = true;
  std::uint64_t received = 0;
  const auto is_over = [&] { return !wants_more.value_or(false); };
  const auto on_chunk = [&](stream_client::SubscriptionId, const Chunk& chunk) {
    if (is_over()) return;
    wants_more = visit(chunk);
    if (wants_more && chunk.first_offset >= last) wants_more = false;
    if (++received % (chunk_credit / 2) == 0)
      client.connection().add_credit(chunk_subscription, chunk_credit / 2);
  };
  const auto on_stream_lost = [&](std::string_view name) {
    if (name == stream && !is_over()) wants_more = fault("it has lost its replica on that node");
  };
  client.set_handlers({.on_chunk = on_chunk, .on_stream_lost = on_stream_lost});
  const stream_client::Start start{stream_client::Start::Kind::offset, std::min(from, last), true};
  if (const auto begun = client.subscribe(chunk_subscription, stream, start, chunk_credit); !begun)
    wants_more = fault("{}", begun.error().text);
  while (!is_over()) {
    const std::uint64_t before = received;
    const auto has_moved =
        client.run_until([&] { return received != before || is_over(); }, chunk_timeout);
    if (!has_moved)
      wants_more = fault("{}", has_moved.error().text);
    else if (!*has_moved)
      wants_more = fault("RabbitMQ has delivered nothing for {} s", chunk_timeout.count());
  }
  client.set_handlers({});
  // No chunk of this subscription may reach the next one.
  if (!wants_more || !client.unsubscribe(chunk_subscription)) client.connection().close();
  return without_value(wants_more);
}

Outcome<std::optional<StreamSource::Extent>> RabbitmqSource::measure() {
  const auto node = nodes_.find(stream_, true);
  if (!node && node.error().code == stream_client::Failure::no_stream) return std::nullopt;
  if (!node) return fault("{}", node.error().text);
  const auto chunks = node->client->find_chunks(stream_);
  if (!chunks) return fault("{}", chunks.error().text);
  client_ = node->client;
  chunks_ = *chunks;
  return chunks_ ? Extent{chunks_->first, chunks_->last + 1, node->is_leader}
                 : Extent{.is_from_leader = node->is_leader};
}

// The last chunk is read even if it begins before `from`, because only it tells the end offset.
Outcome<std::uint64_t> RabbitmqSource::read(std::uint64_t from, const VisitRow& visit) {
  const auto client = std::exchange(client_, nullptr);
  if (!chunks_) return 0;
  if (chunks_->last == read_last_ && read_end_ > 0 && from >= read_end_) return read_end_;
  const auto visit_chunk = [&](const Chunk& chunk) -> Outcome<bool> {
    if (!chunk.is_internal && chunk.end() > from) {
      const SourceBatch batch{chunk.first_offset, chunk.records, chunk.timestamp_ms, chunk.data,
                              chunk.has_filter_values ? records::unknown_filter_values : ""};
      if (Outcome<> done = visit_as_rows(batch, from, visit); !done)
        return std::unexpected(done.error());
    }
    read_last_ = chunk.first_offset;
    read_end_ = chunk.end();
    return true;
  };
  if (Outcome<> done = read_chunks(*client, stream_, from, chunks_->last, visit_chunk); !done)
    return std::unexpected(done.error());
  return read_end_;
}

}  // namespace warren::migration
