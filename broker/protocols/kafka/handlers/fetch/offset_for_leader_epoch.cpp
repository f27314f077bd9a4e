// OffsetForLeaderEpoch. The current epoch ends where the partition does. That end is confirmed by a
// quorum: a lower one would make a consumer go back.
#include "broker/protocols/kafka/codec/messages/offset_for_leader_epoch.h"

#include <utility>

#include "broker/protocols/kafka/handlers/fetch/extent_query.h"
#include "broker/protocols/kafka/handlers/fetch/partition_lookup.h"
#include "broker/protocols/kafka/handlers/handlers.h"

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
      if (!state->has_failed() && asked.leader_epoch >= 0) {
        const auto [epoch, end] = state->epochs.end_of(asked.leader_epoch);
        out.leader_epoch = epoch;
        out.end_offset = static_cast<std::int64_t>(end.value_or(state->extent->end).value);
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
