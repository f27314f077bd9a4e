// OffsetForLeaderEpoch. Committed records are never truncated, so a partition has one epoch, which
// ends where the partition does. The end is confirmed by a quorum: a lower one would make a
// consumer go back.
#include "broker/protocols/kafka/codec/messages/offset_for_leader_epoch.h"

#include <utility>

#include "broker/protocols/kafka/handlers/fetch/extent_query.h"
#include "broker/protocols/kafka/handlers/fetch/partition_lookup.h"
#include "broker/protocols/kafka/handlers/handlers.h"
#include "broker/protocols/kafka/leader_epoch.h"

namespace warren::kafka {

namespace {

OffsetForLeaderEpochResponse epoch_ends(const OffsetForLeaderEpochRequest& request,
                                        const PartitionStates& states) {
  OffsetForLeaderEpochResponse response;
  auto state = states.begin();
  for (const OffsetForLeaderEpochRequest::Topic& topic : request.topics) {
    auto& partitions = response.topics.emplace_back(topic.name).partitions;
    for (const OffsetForLeaderEpochRequest::Partition& asked : topic.partitions) {
      auto& out = partitions.emplace_back(state->error, asked.index);
      if (!state->has_failed() && asked.leader_epoch >= leader_epoch) {
        out.leader_epoch = leader_epoch;
        out.end_offset = static_cast<std::int64_t>(state->extent->end.value);
      }
      ++state;
    }
  }
  return response;
}

}  // namespace

void handle(const Call<OffsetForLeaderEpochRequest>& call) {
  ConnectionContext& context = call.context();
  auto found = find_partitions(context, call.request().topics);
  if (!found) return;
  context.part<ExtentQuery>().start(
      *std::move(found), false,
      [call](const PartitionStates& states) { call.answer(epoch_ends(call.request(), states)); });
}

}  // namespace warren::kafka
