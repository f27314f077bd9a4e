// ListOffsets. For read_committed, a partition ends at its stable offset.
#include "broker/protocols/kafka/codec/messages/list_offsets.h"

#include <algorithm>
#include <map>
#include <optional>
#include <utility>
#include <vector>

#include "broker/protocols/kafka/handlers/fetch/extent_query.h"
#include "broker/protocols/kafka/handlers/fetch/partition_lookup.h"
#include "broker/protocols/kafka/handlers/fetch/time_search.h"
#include "broker/protocols/kafka/handlers/handlers.h"
#include "broker/runtime/log.h"

namespace warren::kafka {

namespace {

// Each search holds one batch.
constexpr std::size_t max_time_searches = 16;
// The client repeats the request for the partitions that were not searched by then.
constexpr Milliseconds longest_time_search{10'000};

void set_listed_offset(ListOffsetsResponse::Partition& out, Ordinal offset,
                       const catalog::LeaderEpochs& epochs) {
  out.offset = static_cast<std::int64_t>(offset.value);
  out.leader_epoch = epochs.at(offset);
}

// Version 0 lists the boundaries of segments, from the requested time backwards. A partition is
// described as if it had one segment before that time.
void list_boundaries(const ListOffsetsRequest& request, ListOffsetsResponse& response) {
  for (std::size_t topic = 0; topic < request.topics.size(); ++topic) {
    auto asked = request.topics[topic].partitions.begin();
    for (ListOffsetsResponse::Partition& out : response.topics[topic].partitions) {
      const std::int32_t wanted = (asked++)->max_offsets;
      if (out.error != ErrorCode::none || wanted < 1) {
        out.offsets.clear();
        continue;
      }
      if (out.offset >= 0) out.offsets.front() = out.offset;
      if (wanted == 1 || out.offsets.front() == out.offsets.back()) out.offsets.pop_back();
    }
  }
}

// Owns a connection's current ListOffsets from when the extents are known.
class OffsetLister final : public ConnectionPart {
 public:
  explicit OffsetLister(ConnectionContext& context)
      : context_(context), timer_(context.node().reactor()) {}

  void start(const Call<ListOffsetsRequest>& call, const PartitionStates& states);

 private:
  struct Question {
    ListOffsetsResponse::Partition* out = nullptr;
    QueueId stream;
    Ordinal first, from, end;
    std::uint64_t timestamp_ms = 0;
    catalog::LeaderEpochs epochs;
  };

  void answer_or_ask(std::int64_t time, const PartitionState& state,
                     ListOffsetsResponse::Partition& out);
  void search_more();
  void on_found(std::size_t index, const Result<TimeSearch::Found>& found);
  void finish();

  ConnectionContext& context_;
  std::optional<Call<ListOffsetsRequest>> call_;
  ListOffsetsResponse response_;
  std::vector<Question> questions_;
  std::size_t started_ = 0;
  std::map<std::size_t, TimeSearch> searches_;  // by the index of their question
  bool has_warned_ = false;
  runtime::Timer timer_;
};

void OffsetLister::start(const Call<ListOffsetsRequest>& call, const PartitionStates& states) {
  call_ = call;
  auto state = states.begin();
  response_.topics.reserve(call.request().topics.size());
  for (const ListOffsetsRequest::Topic& topic : call.request().topics) {
    auto& partitions = response_.topics.emplace_back(topic.name).partitions;
    partitions.reserve(topic.partitions.size());
    for (const ListOffsetsRequest::Partition& asked : topic.partitions)
      answer_or_ask(asked.timestamp_ms, *state++, partitions.emplace_back(asked.index));
  }
  timer_.start(longest_time_search, [this] { finish(); });
  search_more();
}

void OffsetLister::answer_or_ask(std::int64_t time, const PartitionState& state,
                                 ListOffsetsResponse::Partition& out) {
  out.error = state.error;
  if (state.has_failed()) return;
  if (time == ListOffsetsRequest::latest_tiered && call_->version() >= 9) return;
  if (time == ListOffsetsRequest::earliest_local && call_->version() >= 8)
    time = ListOffsetsRequest::earliest;
  if (call_->version() == 0)
    out.offsets = {static_cast<std::int64_t>(state.extent->end.value),
                   static_cast<std::int64_t>(state.extent->first.value)};
  const service::LogExtent& extent = *state.extent;
  if (time == ListOffsetsRequest::latest)
    return set_listed_offset(out, state.readable_end(), state.epochs);
  if (time == ListOffsetsRequest::earliest)
    return set_listed_offset(out, extent.first, state.epochs);
  const bool wants_highest = time == ListOffsetsRequest::highest_timestamp && call_->version() >= 7;
  if (time < 0 && !wants_highest) {
    out.error = ErrorCode::unsupported_version;
    return;
  }
  if (!extent.highest_timestamp_ms || extent.first == state.readable_end()) return;
  const std::uint64_t highest = *extent.highest_timestamp_ms;
  const std::uint64_t wanted = wants_highest ? highest : static_cast<std::uint64_t>(time);
  if (wanted > highest) return;
  out.error = partition_unavailable;
  // The highest timestamp may be that of a deleted record in the oldest batch, as in Kafka.
  questions_.push_back({&out, state.stream, extent.first, wants_highest ? Ordinal() : extent.first,
                        state.readable_end(), wanted, state.epochs});
}

void OffsetLister::search_more() {
  service::ReactorContext& node = context_.node();
  for (; started_ < questions_.size() && searches_.size() < max_time_searches; ++started_) {
    const Question& question = questions_[started_];
    searches_.try_emplace(
        started_,
        TimeSearch::Ports{node.log(), node.converter(), node.memory_waiters(), node.memory()},
        question.stream, question.from, question.timestamp_ms,
        [this, index = started_](const Result<TimeSearch::Found>& found) {
          on_found(index, found);
        });
  }
  if (searches_.empty()) finish();
}

void OffsetLister::on_found(std::size_t index, const Result<TimeSearch::Found>& found) {
  const Question& question = questions_[index];
  ListOffsetsResponse::Partition& out = *question.out;
  if (found) {
    out.error = ErrorCode::none;
  } else if (found.error().code == ReplyCode::not_found) {
    out.error = ErrorCode::unknown_topic_or_partition;
  } else if (!std::exchange(has_warned_, true)) {
    runtime::log_warning("connection {}: cannot find an offset by its time: {}",
                         context_.client.name(), found.error().text);
  }
  if (found && *found && (*found)->offset < question.end) {
    set_listed_offset(out, std::max((*found)->offset, question.first), question.epochs);
    out.timestamp_ms = static_cast<std::int64_t>((*found)->timestamp_ms);
  }
  searches_.erase(index);
  search_more();
}

void OffsetLister::finish() {
  timer_.cancel();
  searches_.clear();
  questions_ = std::vector<Question>();
  started_ = 0;
  if (call_->version() == 0) list_boundaries(call_->request(), response_);
  std::exchange(call_, std::nullopt)->answer(std::exchange(response_, {}));
}

}  // namespace

void handle(const Call<ListOffsetsRequest>& call) {
  ConnectionContext& context = call.context();
  auto found = find_partitions(context, call.request().topics);
  if (!found) return;
  for (PartitionState& state : *found)
    state.isolation = isolation_of(call.request().isolation_level);
  bool finds_times = false;
  for (const ListOffsetsRequest::Topic& topic : call.request().topics)
    for (const ListOffsetsRequest::Partition& asked : topic.partitions)
      finds_times |= asked.timestamp_ms != ListOffsetsRequest::latest &&
                     asked.timestamp_ms != ListOffsetsRequest::earliest;
  const auto list = [call](const PartitionStates& states) {
    call.context().part<OffsetLister>().start(call, states);
  };
  context.part<ExtentQuery>().start(*std::move(found), finds_times, call.guard(list));
}

}  // namespace warren::kafka
