#include "broker/service/publish/sender.h"

#include <algorithm>
#include <cstddef>
#include <iterator>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>
#include "broker/auth/local_backend.h"
#include "broker/catalog/arguments.h"
#include "broker/catalog/policy/effective_policy.h"
#include "broker/service/publish/direct_enqueue.h"
#include "broker/service/publish/extension_headers.h"
#include "broker/service/publish/failed_queues.h"
#include "broker/service/publish/message_headers.h"
#include "broker/service/publish/prepared.h"
#include "broker/service/publish/publisher_sequence.h"
#include "broker/service/publish/selective_retry.h"
#include "broker/service/publish/sequence_guard.h"
#include "broker/service/stats/traffic.h"

namespace warren::service {

namespace {

// What a waiting reply takes in memory beside its properties and body.
constexpr std::size_t reply_overhead = 512;
constexpr std::string_view unknown_commit_reason = "its x-commit-id names no prepared message";

// A client that republishes a message unchanged must not delay, prepare or number it again. Returns
// nothing if the properties are stored unchanged.
std::optional<std::string> kept_properties(const Message& message, const Delay& delay,
                                           const queue::Preparation& preparation) {
  const bool prepares = preparation.step == queue::PrepareStep::prepare;
  if (delay.ms == 0 && !prepares && !message.properties.has_publisher) return std::nullopt;
  std::vector<amqp::HeaderEdit> edits;
  keep_delay(delay, edits);
  if (prepares) keep_prepared(message.properties, edits);
  if (message.properties.has_publisher) keep_sequence(message.properties, edits);
  Result<std::string> edited = amqp::edit_headers(message.raw_properties, edits);
  if (!edited) return std::nullopt;
  return *std::move(edited);
}

ConfirmTracker::Vote vote_of(queue::OutcomeCode code) {
  using Code = queue::OutcomeCode;
  using Vote = ConfirmTracker::Vote;
  if (code == Code::ok) return Vote::yes;
  if (code == Code::queue_gone) return Vote::gone;
  if (code == Code::not_prepared) return Vote::abstain;
  return code == Code::timed_out || code == Code::session_ended ? Vote::unknown : Vote::no;
}

bool lacks_piece(const Upload& upload, GroupId group) {
  return std::ranges::count(upload.incomplete, group) > 0;
}

bool rejects_overflow(const catalog::Snapshot& catalog, QueueId id) {
  const catalog::QueueInfo* queue = catalog.queue(id);
  if (queue == nullptr) return false;
  const catalog::Arguments arguments = catalog::effective_arguments(*queue, *catalog.policies());
  const catalog::Argument* overflow = catalog::find_argument(arguments, "x-overflow");
  return overflow != nullptr && overflow->value.starts_with("reject-publish");
}

}  // namespace

queue::Publish command_of(const Message& message, const Destinations& to, const Upload* upload,
                          ContentBlock& block) {
  const Delay& delay = to.delay;
  const amqp::PropertyScan& properties = message.properties;
  queue::Publish command;
  // The leader rounds the time of arrival down to a millisecond, and a message is never early.
  command.delay_ms = delay.ms == 0 ? 0 : delay.ms + 1;
  command.duplicate = duplicate_key_of(properties);
  command.preparation = to.preparation;
  const std::optional<DirectEnqueue> placement = DirectEnqueue::of(properties);
  const std::optional<std::string> edited =
      placement ? placement->kept_properties(message)
                : kept_properties(message, delay, command.preparation);
  command.content =
      block.place(message, edited ? std::string_view(*edited) : message.raw_properties);
  if (properties.has_publisher) command.sequence = kept_sequence_of(command.content.properties);
  command.persistent = properties.persistent();
  command.priority = properties.priority;
  if (properties.expiration) command.ttl_ms = ttl_of(properties).value_or(std::nullopt);
  if (placement) placement->apply_to(command);
  if (upload != nullptr && upload->octets > 0) {
    command.upload = upload->id;
    command.upload_octets = upload->octets;
  }
  return command;
}

Sender::Sender(Client& client, CallSequencer& sequencer, PublishSink& sink)
    : client_(client), sequencer_(sequencer), sink_(sink), storage_gate_(client) {}

Sender::~Sender() = default;

SelectiveRetry& Sender::enable_selective_retry(bool is_trusted) {
  if (!selective_retry_) selective_retry_ = std::make_unique<SelectiveRetry>(client_, is_trusted);
  // Federation links share their connection, and each of them retries what is refused.
  if (is_trusted && client_.login().user().name == auth::link_user)
    client_.batch().limit_waits(client_.context().reactor());
  return *selective_retry_;
}

SequenceGuard& Sender::sequence_guard() {
  if (sequence_guard_) return *sequence_guard_;
  std::shared_ptr<DoubtedNumbers>& numbers = client_.doubted_numbers();
  if (!numbers) numbers = std::make_shared<DoubtedNumbers>();
  sequence_guard_ = std::make_unique<SequenceGuard>(numbers);
  return *sequence_guard_;
}

void Sender::on_session_lost() {
  if (sequence_guard_) sequence_guard_->on_session_lost();
}

// A message without a tag was published before confirm.select, and has waited for its route.
const Destinations& Sender::select_for_retry(PublishTag tag, const Destinations& routed) {
  return tag == 0 ? routed : selective_retry_->select(tag, routed);
}

void Sender::send(const Message& message, PublishTag tag, const Destinations& to,
                  const Upload* upload) {
  const auto pieces = upload == nullptr ? std::span<const Bytes>() : std::span(upload->pieces);
  if (message.mandatory && !to.found)
    give_back(make_content(message, message.raw_properties), pieces);
  // No queue has the prepared message that it would commit.
  if (to.empty() && to.preparation.only_commits()) return count(tag, ConfirmTracker::Vote::abstain);
  if (to.empty())
    return count(tag, to.found ? ConfirmTracker::Vote::yes : ConfirmTracker::Vote::gone);
  CommandBatch& batch = client_.batch();
  ContentBlock own;
  queue::Publish command =
      command_of(message, to, upload, to.replies.empty() ? batch.block_for(to) : own);
  if (const auto placement = DirectEnqueue::of(message.properties);
      placement && !placement->publisher.empty() && tag != 0) [[unlikely]] {
    if (!sequence_guard().admit_placed(placement->sequence)) {
      if (command.upload)
        batch.add(to.groups.front().group,
                  queue::DropUpload{sequencer_.origin(Purpose::none), command.upload});
      return count(tag, ConfirmTracker::Vote::no);
    }
    placement->add_sequence_to(command);
  }
  command.origin = sequencer_.origin(Purpose::publish, tag);
  command.fencing_token = to.fencing_token;
  command.needs_queue =
      tag != 0 && (confirms_only_stored_ || (selective_retry_ && message.mandatory));
  if (tag != 0) confirm_tracker_.expect(tag, to.groups.size() + to.replies.size(), to.found);
  if (!to.replies.empty())
    send_replies(to, whole_content(command.content, pieces), message.mandatory,
                 [this, tag](bool taken) {
                   count(tag, taken ? ConfirmTracker::Vote::yes : ConfirmTracker::Vote::gone);
                 });
  if (to.groups.empty()) return;
  has_unconfirmed_ |= tag == 0;
  sequencer_.add_undecided(to.groups.size());
  storage_gate_.charge_publish(to, command.content.size() + command.upload_octets);
  if (selective_retry_ && tag != 0) [[unlikely]]
    return send_retriable(std::move(command), tag, to, upload);
  if (tag != 0 && sink_.wants_failed_queues()) return send_tracked(std::move(command), tag, to);
  for (std::size_t i = 0; i + 1 < to.groups.size(); ++i) {
    queue::Publish copy = command;
    copy.queues = to.groups[i].queues;
    batch.publish(to.groups[i].group, std::move(copy));
  }
  command.queues = to.groups.back().queues;
  batch.publish(to.groups.back().group, std::move(command));
}

void Sender::send_retriable(queue::Publish command, PublishTag tag, const Destinations& to,
                            const Upload* upload) {
  CommandBatch& batch = client_.batch();
  const bool is_tracked = selective_retry_->tracks(tag);
  command.names_refusers = is_tracked;
  for (std::uint64_t index = 0; index < to.groups.size(); ++index) {
    const Target& target = to.groups[index];
    const std::uint64_t number = is_tracked ? index << SelectiveRetry::tag_bits | tag : tag;
    if (batch.is_stalled(target.group) || (command.upload && lacks_piece(*upload, target.group))) {
      if (command.upload)
        batch.add(target.group,
                  queue::DropUpload{sequencer_.origin(Purpose::none), upload->id_for(target)});
      on_published(number, {queue::OutcomeCode::rejected, 0});
      continue;
    }
    queue::Publish copy = command;
    copy.origin = sequencer_.origin(Purpose::publish, number);
    copy.queues = target.queues;
    if (copy.upload) copy.upload = upload->id_for(target);
    batch.publish(target.group, std::move(copy));
  }
}

void Sender::send_tracked(queue::Publish command, PublishTag tag, const Destinations& to) {
  if (!failed_queues_)
    failed_queues_ = std::make_unique<FailedQueues>(
        [this](QueueId id) { return rejects_overflow(client_.context().catalog(), id); });
  failed_queues_->add(tag, to);
  command.names_refusers = true;
  const auto send_to = [&](std::uint64_t index, queue::Publish one) {
    one.origin = sequencer_.origin(Purpose::publish, index << SelectiveRetry::tag_bits | tag);
    one.queues = to.groups[index].queues;
    client_.batch().publish(to.groups[index].group, std::move(one));
  };
  for (std::size_t index = 0; index + 1 < to.groups.size(); ++index)
    send_to(index, command);
  send_to(to.groups.size() - 1, std::move(command));
}

void Sender::send_piece(Upload& upload, Bytes piece) {
  upload.octets += piece.size();
  CommandBatch& batch = client_.batch();
  const bool may_refuse = batch.limits_waits() && selective_retry_ && upload.tag != 0;
  // A stalled group would keep the client's upload window full, so only its own window applies.
  const std::size_t counted = may_refuse ? 0 : piece.size();
  for (const Target& target : upload.to.groups) {
    if (lacks_piece(upload, target.group)) continue;
    if (may_refuse && batch.is_stalled(target.group)) {
      upload.incomplete.push_back(target.group);
      continue;
    }
    batch.part(target.group, {sequencer_.origin(Purpose::part, counted),
                              upload.id_for(target),
                              {piece.owner(), {}, {}, {}, piece.view()},
                              target.queues});
    uploading_bytes_ += counted;
    client_.flow_control().add_uploading(static_cast<std::int64_t>(counted));
  }
  if (upload.returns || !upload.to.replies.empty()) upload.pieces.push_back(std::move(piece));
}

// A reply that no consumer accepts is treated like any unroutable message.
void Sender::send_replies(const Destinations& to, const queue::Content& content, bool mandatory,
                          const std::function<void(bool)>& each) {
  const bool returns = mandatory && to.groups.empty() && to.replies.size() == 1;
  const queue::Content shown = without_bcc(content);
  const auto answered = sequencer_.callbacks().guard(
      [this, each, returns, kept = returns ? shown : queue::Content()](bool taken) {
        using enum metrics::Flow;
        if (!taken) sequencer_.stats().lost_reply(returns ? return_unroutable : drop_unroutable);
        if (!taken && returns) give_back(kept, {});
        each(taken);
      });
  const ReactorContext& context = client_.context();
  for (const peers::ReplyAddress& address : to.replies)
    context.groups().reply(
        {address, shown},
        [answered = answered, is_open = sequencer_.callbacks().watch(),
         traffic = context.shared_traffic(), protocol = client_.login().protocol(),
         release =
             client_.flow_control().add_reply(reply_overhead + shown.size())](bool taken) mutable {
          release();
          if (!taken && is_open.expired())
            ++traffic->totals().of(protocol).flow[metrics::Flow::drop_unroutable];
          answered(taken);
        });
}

void Sender::give_back(const queue::Content& content, std::span<const Bytes> pieces) {
  sink_.on_returned(without_bcc(content), pieces);
}

bool Sender::refuse_over_limit(PublishTag tag) {
  client_.work_budget().touch();
  if (tag == 0) return sink_.report_over_limit();
  sequence_guard().on_gap();
  sink_.on_published(tag, PublishResult::over_limit);
  return true;
}

void Sender::on_published(std::uint64_t number, const queue::Outcome& outcome) {
  sequencer_.count_decided();
  storage_gate_.on_decided();
  PublishTag tag = number;
  if (selective_retry_) [[unlikely]] {
    tag &= (PublishTag{1} << SelectiveRetry::tag_bits) - 1;
    selective_retry_->on_outcome(tag, number >> SelectiveRetry::tag_bits, outcome);
  } else if (failed_queues_) {
    tag &= (PublishTag{1} << SelectiveRetry::tag_bits) - 1;
    const bool is_refusal = outcome.code == queue::OutcomeCode::rejected;
    if (const QueueId failed =
            failed_queues_->on_outcome(tag, number >> SelectiveRetry::tag_bits, outcome))
      sink_.on_queue_failed(tag, failed,
                            is_refusal ? PublishResult::refused : PublishResult::unknown);
  }
  if (sequence_guard_ && outcome.code == queue::OutcomeCode::session_ended)
    sequence_guard_->on_session_lost(tag);
  count(tag, vote_of(outcome.code));
}

void Sender::rest() {
  confirm_tracker_.rest();
  storage_gate_.rest();
  if (selective_retry_) selective_retry_->rest();
  if (failed_queues_) failed_queues_->rest();
}

void Sender::count(PublishTag tag, ConfirmTracker::Vote vote) {
  // Without a tag the votes are not combined, so each group's refusal is reported.
  const bool is_unknown_commit = vote == ConfirmTracker::Vote::abstain;
  if (tag == 0 && is_unknown_commit) report_header_refusal(client_, unknown_commit_reason);
  if (tag == 0) return;
  if (vote == ConfirmTracker::Vote::unknown) {
    sequence_guard().on_timed_out(tag);
    sequence_guard_->on_gap();
  }
  if (const std::optional<PublishResult> result = confirm_tracker_.count(tag, vote)) {
    if (sequence_guard_) sequence_guard_->on_answered(tag);
    client_.work_budget().touch();
    if (is_unknown_commit && *result == PublishResult::refused)
      report_header_refusal(client_, unknown_commit_reason);
    if (is_confirmed(*result)) sequencer_.stats().confirmed();
    sink_.on_published(tag, *result);
  }
}

void Sender::on_part_decided(std::uint64_t bytes) {
  uploading_bytes_ -= bytes;
  client_.flow_control().add_uploading(-static_cast<std::int64_t>(bytes));
}

}  // namespace warren::service
