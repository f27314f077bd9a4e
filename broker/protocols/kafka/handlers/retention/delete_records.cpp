// DeleteRecords needs configure on each partition's stream.
#include "broker/protocols/kafka/codec/messages/delete_records.h"

#include <fmt/format.h>

#include <memory>
#include <string>
#include <vector>

#include "broker/catalog/backup_parameters.h"
#include "broker/catalog/topics/topic_directory.h"
#include "broker/protocols/kafka/handlers/fetch/partition_lookup.h"
#include "broker/protocols/kafka/handlers/handlers.h"
#include "broker/protocols/kafka/permission_check.h"
#include "broker/protocols/kafka/request_timeout.h"
#include "broker/service/audit/actions.h"
#include "broker/service/audit/audit_log.h"
#include "broker/service/log/stream_calls.h"

namespace warren::kafka {

namespace {

struct ConnectionTrims final : ConnectionPart {
  explicit ConnectionTrims(ConnectionContext& context) : calls(context.node()) {}

  service::StreamCalls calls;
};

// One request, from the check of its permissions until all partitions have answered.
class RecordDeletion : public std::enable_shared_from_this<RecordDeletion> {
 public:
  explicit RecordDeletion(Call<DeleteRecordsRequest> call) : call_(std::move(call)) {}

  void start() {
    ConnectionContext& context = call_.context();
    std::vector<Permission> permissions;
    for (const auto& wanted : call_.request().topics) {
      const auto topic = catalog::find_topic(context.catalog(), context.vhost(), wanted.name);
      response_.topics.push_back({wanted.name, {}});
      auto& results = response_.topics.back().partitions;
      results.reserve(wanted.partitions.size());  // targets point into it
      for (const auto& [index, offset] : wanted.partitions) {
        results.push_back({.index = index, .error = ErrorCode::request_timed_out});
        const catalog::QueueInfo* stream = topic ? topic->partition(index) : nullptr;
        if (stream == nullptr) {
          permissions.push_back({Right::see_topic, wanted.name});
          targets_.push_back({.result = &results.back()});
          continue;
        }
        permissions.push_back({Right::configure, stream->name});
        const bool only_compacts = topic->settings().compacts && !topic->settings().deletes;
        targets_.push_back({stream->id, offset, only_compacts, &results.back()});
      }
    }
    context.part<RequestTimeout>().start(
        call_.request().timeout_ms, std::bind_front(&RecordDeletion::answer, shared_from_this()));
    check_permissions(context, permissions,
                      call_.guard([self = shared_from_this()](const Verdicts& verdicts) {
                        self->trim_all(verdicts);
                      }));
  }

 private:
  struct Target {
    QueueId stream{};  // unset if there is no such partition
    std::int64_t offset = 0;
    bool only_compacts = false;
    DeleteRecordsResponse::Partition* result = nullptr;
  };

  static ErrorCode refusal_of(const Target& target, Verdict verdict) {
    if (verdict == Verdict::denied) return ErrorCode::topic_authorization_failed;
    if (verdict == Verdict::unavailable) return ErrorCode::request_timed_out;
    if (!target.stream) return ErrorCode::unknown_topic_or_partition;
    if (target.only_compacts) return ErrorCode::policy_violation;
    return target.offset < DeleteRecordsRequest::all_records ? ErrorCode::offset_out_of_range
                                                             : ErrorCode::none;
  }

  static ErrorCode code_of(const Error& error) {
    if (error.code == ReplyCode::not_found) return ErrorCode::unknown_topic_or_partition;
    return error.code == ReplyCode::precondition_failed ? ErrorCode::policy_violation
                                                        : ErrorCode::request_timed_out;
  }

  void trim_all(const Verdicts& verdicts) {
    for (std::size_t i = 0; i < targets_.size(); ++i) {
      const Target& target = targets_[i];
      if (const ErrorCode refusal = refusal_of(target, verdicts[i]); refusal != ErrorCode::none)
        target.result->error = refusal;
      else if (catalog::are_trims_paused(call_.context().catalog()))
        target.result->error = ErrorCode::request_timed_out;
      else
        trim(target);
    }
    if (pending_ == 0) answer();
  }

  // A partition that is still undecided has the error request_timed_out.
  void answer() {
    if (!call_.is_open()) return;
    call_.context().part<RequestTimeout>().cancel();
    call_.answer(response_);
  }

  void audit(const queue::StreamTrim& trim) const {
    const ConnectionContext& context = call_.context();
    const catalog::QueueInfo* stream = context.catalog().queue(trim.stream);
    if (stream == nullptr) return;
    const std::string action = trim.below
                                   ? fmt::format("delete records below {} of stream", *trim.below)
                                   : "delete all records of stream";
    service::log_audit(context.client.actor(),
                       service::name_in_vhost(action, stream->name, stream->vhost), "requested");
  }

  void trim(const Target& target) {
    queue::StreamTrim trim{target.stream, std::nullopt};
    if (target.offset != DeleteRecordsRequest::all_records)
      trim.below = Ordinal(static_cast<std::uint64_t>(target.offset));
    audit(trim);
    ++pending_;
    call_.context().part<ConnectionTrims>().calls.trim(
        trim, [self = shared_from_this(), trim, result = target.result](Result<Ordinal> start) {
          if (!start)
            result->error = code_of(start.error());
          else if (trim.below && *start < *trim.below)
            result->error = ErrorCode::offset_out_of_range;
          else
            *result = {result->index, static_cast<std::int64_t>(start->value)};
          if (--self->pending_ == 0) self->answer();
        });
  }

  Call<DeleteRecordsRequest> call_;
  DeleteRecordsResponse response_;
  std::vector<Target> targets_;
  std::size_t pending_ = 0;
};

}  // namespace

void handle(const Call<DeleteRecordsRequest>& call) {
  std::size_t partitions = 0;
  for (const auto& topic : call.request().topics)
    partitions += topic.partitions.size();
  if (!admits_partitions(call.context(), partitions)) return;
  std::make_shared<RecordDeletion>(call)->start();
}

}  // namespace warren::kafka
