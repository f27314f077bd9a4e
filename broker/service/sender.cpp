#include "broker/service/sender.h"

#include <cstddef>
#include <iterator>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>
#include "broker/service/message_headers.h"
#include "broker/service/numbered.h"
#include "broker/service/placement.h"
#include "broker/service/prepared.h"

namespace warren::service {

namespace {

// A program that publishes a message again as it came must not delay, prepare or number it again.
// Nothing: the properties are kept as they are.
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

}  // namespace

queue::Publish command_of(const Message& message, const Delay& delay, const Upload* upload,
                          ContentBlock& block) {
  const amqp::PropertyScan& properties = message.properties;
  queue::Publish command;
  command.delay_ms = delay.ms;
  command.duplicate = duplicate_key_of(properties);
  if (properties.has_preparation)
    command.preparation = preparation_of(properties).value_or(queue::Preparation());
  const std::optional<Placement> placement = Placement::of(properties);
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

void Sender::send(const Message& message, PublishTag tag, const Destinations& to,
                  const Upload* upload) {
  const auto pieces = upload == nullptr ? std::span<const Bytes>() : std::span(upload->pieces);
  if (message.mandatory && !to.found)
    give_back(make_content(message, message.raw_properties), pieces);
  // No queue has the prepared message that it would commit.
  if (to.empty())
    return count(tag, commits(message.properties) ? Tally::Vote::no : Tally::Vote::yes);
  CommandBatch& batch = client_.batch();
  ContentBlock own;
  queue::Publish command =
      command_of(message, to.delay, upload, to.replies.empty() ? batch.block_for(to) : own);
  command.origin = order_.origin(Purpose::publish, tag);
  if (tag != 0) tally_.expect(tag, to.groups.size() + to.replies.size());
  if (!to.replies.empty())
    send_replies(to, whole_content(command.content, pieces), message.mandatory,
                 [this, tag] { count(tag, Tally::Vote::yes); });
  if (to.groups.empty()) return;
  order_.add_undecided(to.groups.size());
  for (std::size_t i = 0; i + 1 < to.groups.size(); ++i) {
    queue::Publish copy = command;
    copy.queues = to.groups[i].queues;
    batch.publish(to.groups[i].group, std::move(copy));
  }
  command.queues = to.groups.back().queues;
  batch.publish(to.groups.back().group, std::move(command));
}

void Sender::send_piece(Upload& upload, Bytes piece) {
  upload.octets += piece.size();
  for (const Target& target : upload.to.groups) {
    client_.batch().part(target.group, {order_.origin(Purpose::part, piece.size()),
                                        upload.id,
                                        {piece.owner(), {}, {}, {}, piece.view()}});
    uploading_octets_ += piece.size();
    client_.intake().add_uploading(std::ssize(piece));
  }
  if (upload.returns || !upload.to.replies.empty()) upload.pieces.push_back(std::move(piece));
}

// A reply that nobody takes is as unroutable as any message.
void Sender::send_replies(const Destinations& to, const queue::Content& content, bool mandatory,
                          const std::function<void()>& each) {
  const bool returns = mandatory && to.groups.empty() && to.replies.size() == 1;
  const queue::Content shown = without_bcc(content);
  const auto answered = [this, each, returns,
                         kept = returns ? shown : queue::Content()](bool taken) {
    if (!taken && returns) give_back(kept, {});
    each();
  };
  for (const peers::ReplyAddress& address : to.replies)
    client_.broker().groups().reply({address, shown}, order_.life().guard(answered));
}

void Sender::give_back(const queue::Content& content, std::span<const Bytes> pieces) {
  sink_.on_returned(without_bcc(content), pieces);
}

void Sender::on_published(PublishTag tag, queue::OutcomeCode code) {
  using queue::OutcomeCode;
  order_.count_decided();
  if (code == OutcomeCode::ok || code == OutcomeCode::queue_gone)
    return count(tag, Tally::Vote::yes);
  count(tag, code == OutcomeCode::not_prepared ? Tally::Vote::abstain : Tally::Vote::no);
}

void Sender::count(PublishTag tag, Tally::Vote vote) {
  if (tag == 0) return;
  if (const std::optional<bool> accepted = tally_.count(tag, vote)) {
    client_.turn().touch();
    if (*accepted) order_.books().confirmed();
    sink_.on_published(tag, *accepted);
  }
}

void Sender::on_part_decided(std::uint64_t octets) {
  uploading_octets_ -= octets;
  client_.intake().add_uploading(-static_cast<std::int64_t>(octets));
}

}  // namespace warren::service
