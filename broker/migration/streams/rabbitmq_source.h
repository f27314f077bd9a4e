// RabbitmqSource: reads a stream of RabbitMQ in chunks, over the stream protocol.
#pragma once

#include <memory>

#include "broker/migration/streams/stream_ends.h"
#include "broker/stream_client/node_pool.h"

namespace warren::migration {

// Visits the chunks from the one with the offset `from` to the one that begins at `last`, including
// RabbitMQ's internal ones, until `visit` returns false. REQUIRES: the chunk at `last` exists.
Outcome<> read_chunks(stream_client::BlockingClient& client, const std::string& stream,
                      std::uint64_t from, std::uint64_t last,
                      const std::function<Outcome<bool>(const stream_client::Chunk&)>& visit);

class RabbitmqSource final : public StreamSource {
 public:
  // `nodes` must outlive this.
  RabbitmqSource(stream_client::NodePool& nodes, std::string stream)
      : nodes_(nodes), stream_(std::move(stream)) {}

  Outcome<std::optional<Extent>> measure() override;
  Outcome<std::uint64_t> read(std::uint64_t from, const VisitRow& visit) override;

 private:
  stream_client::NodePool& nodes_;
  const std::string stream_;
  std::shared_ptr<stream_client::BlockingClient> client_;  // from measure() until read()
  std::optional<stream_client::ChunkRange> chunks_;
  std::uint64_t read_last_ = 0, read_end_ = 0;  // the last chunk that was read completely
};

}  // namespace warren::migration
