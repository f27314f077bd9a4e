// OffsetCommit and TxnOffsetCommit. The partitions that pass the checks here are stored together,
// or not at all.
#include <algorithm>
#include <string>
#include <utility>
#include <vector>

#include "broker/catalog/topics/leader_epochs.h"
#include "broker/protocols/kafka/codec/messages/group_offsets.h"
#include "broker/protocols/kafka/codec/messages/transactions.h"
#include "broker/protocols/kafka/groups/group_limits.h"
#include "broker/protocols/kafka/handlers/groups/group_requests.h"
#include "broker/protocols/kafka/handlers/handlers.h"
#include "broker/protocols/kafka/handlers/transactions/producer_requests.h"

namespace warren::kafka {

namespace {

constexpr Version missing_group_error_version = 9;
constexpr Version first_commit_with_abortable = 4, first_commit_that_adds_group = 5;

ErrorCode commit_error_for(const Call<OffsetCommitRequest>& call, ErrorCode error) {
  if (error == ErrorCode::group_id_not_found && call.version() < missing_group_error_version)
    return ErrorCode::illegal_generation;
  return error;
}

ErrorCode commit_error_for(const Call<TxnOffsetCommitRequest>& call, ErrorCode error) {
  if (error == ErrorCode::group_id_not_found || error == ErrorCode::stale_member_epoch)
    return ErrorCode::illegal_generation;
  if (error == ErrorCode::producer_fenced) return ErrorCode::invalid_producer_epoch;
  if (error == ErrorCode::concurrent_transactions) return ErrorCode::coordinator_load_in_progress;
  if (error == transactions_full) return ErrorCode::invalid_commit_offset_size;
  if (error == ErrorCode::invalid_txn_state && call.version() >= first_commit_with_abortable)
    return ErrorCode::transaction_abortable;
  return error;
}

void store_commit(const Call<OffsetCommitRequest>& call, group_action::Commit commit,
                  Coordinator::OnError done) {
  const OffsetCommitRequest& request = call.request();
  ConnectionContext& context = call.context();
  const std::int64_t retention_ms = request.retention_ms > 0
                                        ? request.retention_ms
                                        : context.settings.kafka_offsets_retention.count();
  coordinator_of(context).change({group_key(context, request.group), std::move(commit),
                                  static_cast<std::uint64_t>(retention_ms)},
                                 std::move(done));
}

void store_commit(const Call<TxnOffsetCommitRequest>& call, group_action::Commit commit,
                  Coordinator::OnError done) {
  ConnectionContext& context = call.context();
  transactions_of(context).coordinator().commit_offsets(
      producer_of(context, call.request(), call.version() >= first_commit_that_adds_group),
      std::string(call.request().group), std::move(commit),
      static_cast<std::uint64_t>(context.settings.kafka_offsets_retention.count()),
      std::move(done));
}

// `errors` is empty, or has each partition's own error. `common` is for those without one.
template <typename Request>
void answer_commit(const Call<Request>& call, const ErrorCodes& errors, ErrorCode common) {
  if (common == ErrorCode::message_too_large) common = ErrorCode::invalid_commit_offset_size;
  common = commit_error_for(call, common);
  typename Request::Response response;
  std::size_t next = 0;
  for (const auto& topic : call.request().topics) {
    response.topics.push_back({topic.name});
    for (const auto& partition : topic.partitions) {
      const ErrorCode own = errors.empty() ? ErrorCode::none : errors[next++];
      response.topics.back().partitions.push_back(
          {partition.index, own != ErrorCode::none ? own : common});
    }
  }
  call.answer(response);
}

// A commit names its topic without an id, but has the epoch of the last record that was read.
bool is_from_deleted_stream(const catalog::Snapshot& catalog, QueueId stream, std::int32_t epoch) {
  return epoch >= 0 && epoch < catalog::LeaderEpochs(catalog, stream).at(Ordinal());
}

template <typename Request>
void send_commit(const Call<Request>& call, const std::vector<PartitionAccess>& checked,
                 ErrorCode during_restore) {
  const Request& request = call.request();
  group_action::Commit commit{{}, {request.member_id, request.instance_id}, request.generation};
  ErrorCodes errors;
  errors.reserve(checked.size());
  for (const auto& topic : request.topics)
    for (const auto& partition : topic.partitions) {
      const PartitionAccess& access = checked[errors.size()];
      const std::string_view metadata = partition.metadata.value_or("");
      ErrorCode& error = errors.emplace_back(access.error);
      if (error == ErrorCode::coordinator_load_in_progress) error = during_restore;
      if (error == ErrorCode::none && metadata.size() > group_limits::offset_metadata_bytes)
        error = ErrorCode::offset_metadata_too_large;
      if (error == ErrorCode::none && request.generation >= 0 && partition.offset > 0 &&
          is_from_deleted_stream(call.context().catalog(), access.stream, partition.leader_epoch))
        error = ErrorCode::unknown_topic_or_partition;
      if (error != ErrorCode::none) continue;
      if (commit.topics.empty() || commit.topics.back().topic != topic.name)
        commit.topics.push_back({std::string(topic.name)});
      commit.topics.back().partitions.push_back({partition.index, access.stream, partition.offset,
                                                 partition.leader_epoch, std::string(metadata)});
    }
  if (commit.topics.empty()) return answer_commit(call, errors, ErrorCode::none);
  store_commit(call, std::move(commit),
               std::bind_front(answer_commit<Request>, call, std::move(errors)));
}

// A position in a topic that is being restored is outdated, so the client must not repeat its
// commit. Members of KIP-848 do not expect illegal_generation, and may stop because of it.
template <typename Request>
void choose_restore_error(const Call<Request>& call, const std::vector<PartitionAccess>& checked) {
  if (std::ranges::count(checked, ErrorCode::coordinator_load_in_progress,
                         &PartitionAccess::error) == 0)
    return send_commit(call, checked, ErrorCode::illegal_generation);
  coordinator_of(call.context())
      .describe(group_key(call.context(), call.request().group), {},
                call.guard([call, checked](const Coordinator::Listed& listed) {
                  const bool is_classic = listed && (listed->empty() || !listed->front().consumers);
                  send_commit(
                      call, checked,
                      is_classic ? ErrorCode::illegal_generation : ErrorCode::unknown_member_id);
                }));
}

template <typename Request>
void start_commit(const Call<Request>& call, ErrorCode error) {
  if (error != ErrorCode::none) return answer_commit(call, {}, error);
  std::vector<PartitionAccess> partitions;
  for (const auto& topic : call.request().topics)
    for (const auto& partition : topic.partitions)
      partitions.push_back({topic.name, partition.index});
  check_partitions(call.context(), std::move(partitions), Right::read,
                   call.guard(std::bind_front(choose_restore_error<Request>, call)));
}

template <typename Request>
void check_committing_group(const Call<Request>& call) {
  check_group(call.context(), call.request().group, Right::read, EmptyName::accepted,
              call.guard(std::bind_front(start_commit<Request>, call)));
}

}  // namespace

void handle(const Call<OffsetCommitRequest>& call) {
  check_committing_group(call);
}

void handle(const Call<TxnOffsetCommitRequest>& call) {
  check_transactional_id(call.context(), call.request().transactional_id,
                         call.guard([call](ErrorCode error) {
                           if (error != ErrorCode::none) return answer_commit(call, {}, error);
                           check_committing_group(call);
                         }));
}

}  // namespace warren::kafka
