// ProduceQueue: the unanswered Produce requests of one connection. It validates their batches and
// sends them strictly in the client's order, which keeps the order of each partition. It has no
// state for a partition whose batches were stored. Lives on the connection's reactor.
// docs/internals/decisions/0052-sequenced-producers.md.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>

#include "broker/base/fifo.h"
#include "broker/protocols/kafka/handlers/produce/pending_produce.h"
#include "broker/service/log/batch_sender.h"
#include "broker/service/log/failed_batches.h"
#include "broker/service/stats/channel_stats.h"

namespace warren::kafka {

class ProduceQueue final : public ConnectionPart, private service::BatchSender::Sink {
 public:
  explicit ProduceQueue(ConnectionContext& context);

  // `verdicts` are those of the permissions that its constructor has listed.
  void add(std::shared_ptr<PendingProduce> request, const Verdicts& verdicts);

  void on_tick(BootTime now) override;
  void go_on() override { advance(); }
  // Further requests would only use memory.
  bool is_busy() const override { return is_held_; }

 private:
  // A write's number has that of its request, followed by this many bits for its index.
  static constexpr unsigned index_bits = 20;

  // REQUIRES: that request is in `requests_`.
  PendingProduce& request_of(std::uint64_t number) const;
  // Returns null if the write's request has left.
  PartitionWrite* find(std::uint64_t number) const;
  // Moves `number` to the first write from there on, if there is one.
  PartitionWrite* seek(std::uint64_t& number) const;

  // Makes the request's transactional writes wait for their coordinator, if they must.
  void join_transaction(const std::shared_ptr<PendingProduce>& request);
  void on_joined(PendingProduce& request, ErrorCode error);
  ProduceError on_missing_transaction(const PendingProduce& request);

  void advance();
  void start_checks();
  void on_checked(std::uint64_t number, records::kafka::BatchVerdict verdict);
  bool try_to_send(PartitionWrite& write);
  void send(PartitionWrite& write, records::kafka::CheckedBatch checked);
  void on_decided(std::uint64_t number, const queue::Outcome& outcome) override;
  void fail(PendingProduce& request, PartitionWrite& write, ProduceError error,
            bool is_unknown_producer = false);
  ProduceError timeout_of(const PartitionWrite& write) const;
  void drop_answered();

  ConnectionContext& context_;
  service::Client& client_;
  service::BatchSender sender_;
  service::ChannelStats stats_;
  service::FailedBatches failed_;
  Fifo<std::shared_ptr<PendingProduce>, 256> requests_;
  std::uint64_t first_request_ = 0;
  std::uint64_t unchecked_ = 0, unsent_ = 0;  // numbers of writes
  std::size_t checks_ = 0;                    // that are under way
  bool awaits_callback_ = false;              // of BatchSender::admit()
  bool is_held_ = false;                      // the next write was not admitted
  service::CallbackGuard guard_;
};

}  // namespace warren::kafka
