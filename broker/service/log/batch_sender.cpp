#include "broker/service/log/batch_sender.h"

#include <fmt/format.h>

#include <iterator>
#include <utility>

#include "broker/catalog/controls/storage_limit.h"
#include "broker/catalog/names.h"
#include "broker/log/producers.h"

namespace warren::service {

namespace {

constexpr unsigned batch_kind_bits = 2;

std::string reason_for(log::BatchRefusal refusal) {
  switch (refusal) {
    case log::BatchRefusal::incomplete:
      return "a part of them was lost while this node was cut off; publish them again";
    case log::BatchRefusal::gap:
      return "earlier messages of their publisher were not stored; resume after its sequence";
    case log::BatchRefusal::many_producers:
      return fmt::format(
          "it has {} named publishers, which is the limit; reuse a name, or delete unused "
          "ones with 'warrenctl delete_stream_writer'",
          log::Producers::max_count);
    case log::BatchRefusal::not_a_log:
      return "it does not store batches";
    case log::BatchRefusal::malformed:
      break;
  }
  return "their batch is malformed";
}

}  // namespace

Error batches_need_upgrade() {
  return {ReplyCode::precondition_failed,
          "the cluster cannot store batches yet: upgrade all nodes, and run 'warrenctl "
          "enable_feature_flag all'"};
}

BatchSender::BatchSender(Client& client, const catalog::QueueInfo& stream, Sink& sink)
    : client_(client),
      sink_(sink),
      name_(stream.name),
      key_(client.context().groups().open(this)),
      storage_gate_(client) {
  to_.add(stream.group, stream.id);
}

BatchSender::~BatchSender() {
  client_.flow_control().add_uploading(-uploading_bytes_);
  client_.batch().flush();
  client_.context().groups().close(key_, [charged = storage_gate_.close()](const Result<void>&) {});
}

queue::Origin BatchSender::origin(Kind kind, std::uint64_t number) const {
  return {key_, number << batch_kind_bits | std::to_underlying(kind)};
}

queue::Publish BatchSender::publish_of(queue::Origin origin, queue::Content content,
                                       std::uint32_t records) {
  queue::Publish command;
  command.origin = origin;
  command.queues = to_.groups.front().queues;
  command.persistent = true;
  storage_gate_.charge_publish(
      to_, content.size() + (records - 1) * catalog::stored_message_overhead_bytes);
  const std::size_t part_bytes = client_.context().settings().body_part_bytes;
  if (content.body.size() > part_bytes) command.upload = queue::upload_of(key_, ++last_upload_);
  for (; content.body.size() > part_bytes; content.body.remove_prefix(part_bytes)) {
    const queue::Content part{.owner = content.owner, .body = content.body.substr(0, part_bytes)};
    client_.batch().part(
        group(), {this->origin(Kind::part, part_bytes), command.upload, part, command.queues});
    command.upload_octets += part_bytes;
    uploading_bytes_ += std::ssize(part.body);
    client_.flow_control().add_uploading(std::ssize(part.body));
  }
  command.content = std::move(content);
  return command;
}

std::size_t BatchSender::send(std::uint64_t number, const BuiltBatch& batch) {
  client_.batch().publish(group(),
                          publish_of(origin(Kind::batch, number), batch.content, batch.records));
  return 1;
}

// A named producer's header goes first, as an announcement: see queue::Enqueue.
std::size_t BatchSender::send_converted(std::uint64_t number, const BuiltBatch& batch,
                                        std::span<const queue::Content> messages) {
  CHECK(messages.size() == batch.records, "{} of {} records", messages.size(), batch.records);
  const queue::Origin of_all = origin(Kind::message, number);
  std::vector<queue::ClientCommand> commands;
  commands.reserve(messages.size() + 1);
  if (!log::BatchHeader::decode(batch.content.native).value().producer.empty())
    commands.emplace_back(
        publish_of(of_all, {.owner = batch.content.owner, .native = batch.content.native}, 1));
  for (const queue::Content& message : messages)
    commands.emplace_back(publish_of(of_all, message, 1));
  const std::size_t count = commands.size();
  client_.work_budget().count_targets(count);
  client_.batch().submit_whole(group(), std::move(commands));
  return count;
}

Error BatchSender::error_of(queue::Outcome outcome) const {
  const std::string& vhost = client_.login().vhost();
  if (outcome.code == queue::OutcomeCode::queue_gone) return catalog::not_found_queue(name_, vhost);
  if (outcome.code != queue::OutcomeCode::rejected)
    return {ReplyCode::internal_error,
            fmt::format("stream '{}' in vhost '{}' did not commit the messages in time, so they "
                        "may or may not be stored; check that a quorum of its replicas is running",
                        name_, vhost)};
  const auto refusal = static_cast<log::BatchRefusal>(outcome.value);
  const bool may_retry =
      refusal == log::BatchRefusal::incomplete || refusal == log::BatchRefusal::gap;
  return {may_retry ? ReplyCode::internal_error : ReplyCode::precondition_failed,
          fmt::format("stream '{}' in vhost '{}' refused the messages: {}", name_, vhost,
                      reason_for(refusal))};
}

void BatchSender::on_outcomes(std::span<const queue::CommandOutcome> outcomes) {
  const std::weak_ptr<const void> alive = guard_.watch();
  for (const auto& [origin, outcome] : outcomes) {
    const auto kind = static_cast<Kind>(origin.tag & ((1u << batch_kind_bits) - 1));
    const std::uint64_t number = origin.tag >> batch_kind_bits;
    if (kind == Kind::part) {
      uploading_bytes_ -= static_cast<std::int64_t>(number);
      client_.flow_control().add_uploading(-static_cast<std::int64_t>(number));
      continue;
    }
    storage_gate_.on_decided();
    if (outcome.code != queue::OutcomeCode::ok)
      sink_.on_decided(number, std::unexpected(error_of(outcome)));
    else if (kind == Kind::batch && outcome.value != queue::only_duplicates)
      sink_.on_decided(number, WrittenAt(Ordinal(outcome.value)));
    else
      sink_.on_decided(number, WrittenAt());
    if (alive.expired()) return;
  }
}

}  // namespace warren::service
