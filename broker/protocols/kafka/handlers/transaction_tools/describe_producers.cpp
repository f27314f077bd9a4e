// DescribeProducers. The user must be allowed to inspect a partition.
#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <set>
#include <utility>
#include <vector>

#include "broker/catalog/restored_cluster.h"
#include "broker/protocols/kafka/codec/messages/transaction_tools.h"
#include "broker/protocols/kafka/coordinator/producer_listing.h"
#include "broker/protocols/kafka/handlers/fetch/partition_lookup.h"
#include "broker/protocols/kafka/handlers/groups/group_requests.h"
#include "broker/protocols/kafka/handlers/handlers.h"

namespace warren::kafka {

namespace {

DescribeProducersResponse::Producer described_producer(const stream_log::ListedProducer& listed,
                                                       std::uint64_t wall_ms,
                                                       const Standstills& standstills) {
  const Stamp last_active(standstills.to_group(Stamp(wall_ms)).value - listed.idle_ms);
  DescribeProducersResponse::Producer producer{
      static_cast<std::int64_t>(listed.producer_id), listed.epoch, listed.last_sequence,
      static_cast<std::int64_t>(standstills.to_wall(last_active).value)};
  if (!listed.open || listed.open->offsets.empty()) return producer;
  producer.coordinator_epoch = coordinator_epoch_of(listed.open->id.number);
  producer.transaction_start_offset = static_cast<std::int64_t>(listed.open->offsets.first.value);
  return producer;
}

class DescribeProducers : public std::enable_shared_from_this<DescribeProducers> {
 public:
  explicit DescribeProducers(Call<DescribeProducersRequest> call) : call_(std::move(call)) {}

  void start(const std::vector<PartitionAccess>& partitions) {
    const catalog::Snapshot& catalog = call_.context().catalog();
    ErrorCodes errors;
    std::set<QueueId> named;  // repetitions would let a small request cause a huge response
    for (const PartitionAccess& one : partitions) {
      const catalog::QueueInfo* stream = catalog.queue(one.stream);
      rows_.push_back({one.stream, stream == nullptr ? GroupId() : stream->group, {one.partition}});
      ErrorCode& error = errors.emplace_back(one.error);
      if (error != ErrorCode::none) continue;
      if (stream == nullptr) error = ErrorCode::unknown_topic_or_partition;
      if (!named.insert(one.stream).second) error = ErrorCode::invalid_request;
    }
    run_group_steps(std::move(errors),
                    call_.guard(std::bind_front(&DescribeProducers::read, shared_from_this())),
                    call_.guard(std::bind_front(&DescribeProducers::answer, shared_from_this())));
  }

 private:
  struct Row {
    QueueId stream;
    GroupId group;
    DescribeProducersResponse::Partition result;
  };

  void read(std::size_t index, const Coordinator::OnError& done) {
    auto on_listed = [self = shared_from_this(), index, done](const ListedProducers& listed) {
      if (!listed) return done(ErrorCode::coordinator_not_available);
      const std::uint64_t wall_ms = self->call_.context().node().reactor().wall_ms();
      const Standstills standstills = catalog::standstills(self->call_.context().catalog());
      for (const stream_log::ListedProducer& one : *listed)
        self->rows_[index].result.producers.push_back(
            described_producer(one, wall_ms, standstills));
      done(ErrorCode::none);
    };
    read_producers(call_.context().node(), rows_[index].group,
                   {stream_log::ProducerQuery::Scope::all_in_stream, rows_[index].stream},
                   GroupChannel::time_limit, call_.guard(std::move(on_listed)));
  }

  void answer(const ErrorCodes& errors) {
    DescribeProducersResponse response;
    std::size_t next = 0;
    for (const TopicNamePartitions& topic : call_.request().topics) {
      response.topics.push_back({topic.name});
      for (const std::size_t end = next + topic.partitions.size(); next < end; ++next) {
        const bool is_unavailable = errors[next] == ErrorCode::coordinator_not_available ||
                                    errors[next] == ErrorCode::coordinator_load_in_progress;
        rows_[next].result.error =
            is_unavailable ? ErrorCode::not_leader_or_follower : errors[next];
        response.topics.back().partitions.push_back(std::move(rows_[next].result));
      }
    }
    call_.answer(response);
  }

  const Call<DescribeProducersRequest> call_;
  std::vector<Row> rows_;  // in the order of the request
};

}  // namespace

void handle(const Call<DescribeProducersRequest>& call) {
  std::vector<PartitionAccess> partitions;
  for (const TopicNamePartitions& topic : call.request().topics) {
    if (!admits_partitions(call.context(), partitions.size() + topic.partitions.size())) return;
    for (const std::int32_t index : topic.partitions)
      partitions.push_back({topic.name, index});
  }
  check_partitions(
      call.context(), std::move(partitions), Right::inspect,
      std::bind_front(&DescribeProducers::start, std::make_shared<DescribeProducers>(call)));
}

}  // namespace warren::kafka
