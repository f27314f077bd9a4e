// TopicReader: reads the topic in a request's path for a RecordScan. It gets the batches that a
// Fetch would return, but is no consumer, and ignores pauses. The server's reactor.
#pragma once

#include <boost/asio/awaitable.hpp>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <vector>

#include "broker/protocols/http/kafka/kafka_client.h"
#include "broker/protocols/http/kafka/record_scan.h"
#include "broker/protocols/kafka/codec/pieces.h"

namespace warren::http {

class TopicReader {
 public:
  // The arguments outlive the reader.
  TopicReader(Context& context, const Request& request, KafkaClient& client)
      : context_(context), request_(request), client_(client), topic_(request.at("topic")) {}

  // Narrows each partition's range to the offsets that exist, and to those from that time on, or
  // sets its error. Errors: 401 if the user may read none of them; 404; 503.
  KafkaClient::Answer<void> locate(std::span<PartitionScan> partitions,
                                   std::optional<std::int64_t> timestamp_ms);
  // Reads for about a second at most. REQUIRES: the partitions were located.
  boost::asio::awaitable<std::vector<FoundRecord>> scan(std::span<PartitionScan> partitions,
                                                        RecordScan::Options options);

 private:
  struct Chunk {
    OffsetRange range;  // that the batches cover
    std::vector<Bytes> batches;
    std::size_t bytes = 0;
  };
  template <typename T>
  using Reading = boost::asio::awaitable<Result<T>>;

  KafkaClient::Answer<void> check_access(std::span<PartitionScan> partitions);
  KafkaClient::Answer<void> narrow(std::span<PartitionScan> partitions, std::int64_t time);
  Reading<Chunk> read_backwards(PartitionScan& partition);
  Reading<Chunk> read_chunk(QueueId stream, OffsetRange range, std::size_t enough_bytes);
  Reading<Bytes> read_batches(QueueId stream, OffsetRange range);
  Reading<Bytes> load(const kafka::Pieces& pieces);

  Context& context_;
  const Request& request_;
  KafkaClient& client_;
  const std::string topic_;
  std::size_t page_bytes_ = 0;
};

}  // namespace warren::http
