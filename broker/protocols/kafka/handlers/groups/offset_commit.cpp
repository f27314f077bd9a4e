// OffsetCommit. The partitions that pass the checks here are stored together, or not at all.
#include <string>
#include <utility>
#include <vector>

#include "broker/protocols/kafka/codec/messages/group_offsets.h"
#include "broker/protocols/kafka/groups/group_limits.h"
#include "broker/protocols/kafka/handlers/groups/group_requests.h"
#include "broker/protocols/kafka/handlers/handlers.h"

namespace warren::kafka {

namespace {

constexpr Version missing_group_error_version = 9;

// `errors` is empty, or has each partition's own error. `common` is for those without one.
void answer_commit(const Call<OffsetCommitRequest>& call, const ErrorCodes& errors,
                   ErrorCode common) {
  if (common == ErrorCode::message_too_large) common = ErrorCode::invalid_commit_offset_size;
  if (common == ErrorCode::group_id_not_found && call.version() < missing_group_error_version)
    common = ErrorCode::illegal_generation;
  OffsetCommitResponse response;
  std::size_t next = 0;
  for (const OffsetCommitRequest::Topic& topic : call.request().topics) {
    response.topics.push_back({topic.name});
    for (const OffsetCommitRequest::Partition& partition : topic.partitions) {
      const ErrorCode own = errors.empty() ? ErrorCode::none : errors[next++];
      response.topics.back().partitions.push_back(
          {partition.index, own != ErrorCode::none ? own : common});
    }
  }
  call.answer(response);
}

void send_commit(const Call<OffsetCommitRequest>& call,
                 const std::vector<PartitionAccess>& checked) {
  const OffsetCommitRequest& request = call.request();
  group_action::Commit commit{{}, {request.member_id, request.instance_id}, request.generation};
  ErrorCodes errors;
  errors.reserve(checked.size());
  for (const OffsetCommitRequest::Topic& topic : request.topics)
    for (const OffsetCommitRequest::Partition& partition : topic.partitions) {
      const PartitionAccess& access = checked[errors.size()];
      const std::string_view metadata = partition.metadata.value_or("");
      ErrorCode& error = errors.emplace_back(access.error);
      // The position is from before a truncation, so the client must not repeat this commit.
      if (error == ErrorCode::coordinator_load_in_progress) error = ErrorCode::illegal_generation;
      if (error == ErrorCode::none && metadata.size() > group_limits::offset_metadata_bytes)
        error = ErrorCode::offset_metadata_too_large;
      if (error != ErrorCode::none) continue;
      if (commit.topics.empty() || commit.topics.back().topic != topic.name)
        commit.topics.push_back({std::string(topic.name)});
      commit.topics.back().partitions.push_back({partition.index, access.stream, partition.offset,
                                                 partition.leader_epoch, std::string(metadata)});
    }
  if (commit.topics.empty()) return answer_commit(call, errors, ErrorCode::none);
  ConnectionContext& context = call.context();
  const std::int64_t retention_ms = request.retention_ms > 0
                                        ? request.retention_ms
                                        : context.settings.kafka_offsets_retention.count();
  coordinator_of(context).change({group_key(context, request.group), std::move(commit),
                                  static_cast<std::uint64_t>(retention_ms)},
                                 std::bind_front(answer_commit, call, std::move(errors)));
}

void start_commit(const Call<OffsetCommitRequest>& call, ErrorCode error) {
  if (error != ErrorCode::none) return answer_commit(call, {}, error);
  std::vector<PartitionAccess> partitions;
  for (const OffsetCommitRequest::Topic& topic : call.request().topics)
    for (const OffsetCommitRequest::Partition& partition : topic.partitions)
      partitions.push_back({topic.name, partition.index});
  check_partitions(call.context(), std::move(partitions), Right::read,
                   call.guard(std::bind_front(send_commit, call)));
}

}  // namespace

void handle(const Call<OffsetCommitRequest>& call) {
  check_group(call.context(), call.request().group, Right::read, EmptyName::accepted,
              call.guard(std::bind_front(start_commit, call)));
}

}  // namespace warren::kafka
