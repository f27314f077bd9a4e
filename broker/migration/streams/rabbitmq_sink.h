// RabbitmqSink: publishes rows to a stream of RabbitMQ over the stream protocol, and reads them
// back to learn their offsets. Its own named publisher makes a repeated entry harmless.
//
// RabbitMQ sets a publisher's sequence only by storing an entry. For each sequence that has risen,
// one entry is therefore published under that publisher's name: its *carrier*.
#pragma once

#include <memory>
#include <vector>

#include "broker/migration/streams/stream_ends.h"
#include "broker/stream_client/node_pool.h"

namespace warren::migration {

class RabbitmqSink final : public StreamSink {
 public:
  // Both must outlive this.
  RabbitmqSink(stream_client::NodePool& nodes, StreamJob& job) : nodes_(nodes), job_(job) {}

  Outcome<> open(const NamedNumbers& writers) override;
  Outcome<> add(const Row& row) override;
  Outcome<> finish(std::uint64_t source_end) override;
  std::optional<std::uint64_t> translate(std::uint64_t next) const override;
  Outcome<NamedNumbers> read_offsets(const CopiedOffsets& names) override;
  Outcome<> store_offsets(const NamedNumbers& offsets) override;
  Outcome<> store_sequences() override;

 private:
  struct Entry {
    std::uint64_t offset = 0;  // at the source
    std::uint32_t records = 1;
    std::string bytes;
    std::optional<std::string> filter_value;

    std::uint64_t end() const { return offset + records; }
  };

  CopyState& copy() const { return job_.position.copy; }
  std::string own_name() const;
  Outcome<> connect();
  Outcome<> begin_copy();
  Outcome<> add_converted(const Row& row);
  Outcome<> add_entry(Entry entry);
  Outcome<> add_carrier(Entry entry);
  Outcome<> flush();
  Outcome<> publish(const std::string& name, std::optional<std::uint64_t> id);
  Outcome<bool> read_back();
  Outcome<> complete();

  stream_client::NodePool& nodes_;
  StreamJob& job_;
  std::shared_ptr<stream_client::BlockingClient> client_;
  std::uint64_t own_sequence_ = 0;  // the source's entries up to here have been published
  std::vector<Entry> pending_;
  std::size_t pending_bytes_ = 0;
  NamedNumbers sequences_;  // the destination has at least these
  NamedNumbers missing_;    // sequences that need a carrier
};

}  // namespace warren::migration
