#include "broker/service/publisher.h"

#include <algorithm>
#include <cstdint>
#include <iterator>
#include <string>
#include <utility>
#include "broker/service/trace.h"

namespace warren::service {

namespace {

std::int64_t octets_of(const queue::Content& content, std::span<const Bytes> pieces) {
  std::int64_t sum = std::ssize(content);
  for (const Bytes& piece : pieces)
    sum += std::ssize(piece);
  return sum;
}

}  // namespace

void Publisher::announce() {
  announced_ = true;
  client_.intake().on_publish();
}

Result<void> Publisher::admit() {
  const std::string& alarm = client_.broker().alarm();
  if (std::exchange(announced_, false) || alarm.empty()) return {};
  return fail(ReplyCode::internal_error, "publishers wait: " + alarm);
}

Result<void> Publisher::publish(const Message& message, PublishTag tag) {
  if (std::string edited; replies_.is_named_by(message))
    return publish(replies_.addressed(message, edited), tag);
  if (auto admitted = admit(); !admitted) return admitted;
  if (may_route()) return route_whole(message, tag);
  waiting_.push_back(begin_wait(message, tag, {}));
  return {};
}

Result<void> Publisher::begin(const Message& head, PublishTag tag) {
  CHECK(!is_uploading(), "a message within a message");
  if (std::string edited; replies_.is_named_by(head))
    return begin(replies_.addressed(head, edited), tag);
  if (auto admitted = admit(); !admitted) return admitted;
  if (may_route()) return begin_upload(head, tag, {});
  unrouted_ = std::make_unique<WaitingPublish>(begin_wait(head, tag, {}));
  return {};
}

void Publisher::add(Bytes piece) {
  CHECK(is_uploading(), "a piece of no message");
  if (upload_) return sender_.send_piece(*upload_, std::move(piece));
  client_.intake().add_waiting(std::ssize(piece));
  unrouted_->pieces.push_back(std::move(piece));
}

Result<void> Publisher::end(const Message& last) {
  CHECK(is_uploading(), "the end of no message");
  if (std::string edited; replies_.is_named_by(last)) return end(replies_.addressed(last, edited));
  if (const auto upload = std::exchange(upload_, nullptr))
    return send(last, upload->tag, upload->to, upload.get());
  const auto head = std::exchange(unrouted_, nullptr);
  end_wait(*head);
  waiting_.push_back(begin_wait(last, head->tag, std::move(head->pieces)));
  return {};
}

Result<void> Publisher::route(const Message& message) {
  if (auto routed = router_.route(message); !routed) return routed;
  client_.turn().count_targets(std::max<std::size_t>(router_.queues().size(), 1));
  if (const Trace trace(client_, order_); trace.is_on()) trace.published(message, router_.queues());
  return {};
}

Result<void> Publisher::route_whole(const Message& message, PublishTag tag) {
  if (auto routed = route(message); !routed) return routed;
  return send(message, tag, router_.destinations(), nullptr);
}

// By the bindings of now, for the whole of the message. Its trace has no body.
Result<Upload> Publisher::route_upload(Message head, PublishTag tag,
                                       std::span<const Bytes> pieces) {
  head.body = {};
  if (auto routed = route(head); !routed) return std::unexpected(routed.error());
  const Destinations& to = router_.destinations();
  Upload upload{queue::upload_of(order_.key(), order_.next_upload()), to, tag,
                head.mandatory && !to.found};
  for (const Bytes& piece : pieces)
    sender_.send_piece(upload, piece);
  return upload;
}

Result<void> Publisher::begin_upload(const Message& head, PublishTag tag,
                                     std::span<const Bytes> pieces) {
  Result<Upload> upload = route_upload(head, tag, pieces);
  if (!upload) return std::unexpected(upload.error());
  upload_ = std::make_unique<Upload>(*std::move(upload));
  return {};
}

Result<void> Publisher::send(const Message& message, PublishTag tag, const Destinations& to,
                             const Upload* upload) {
  order_.books().received(message.body.size() + (upload != nullptr ? upload->octets : 0), tag);
  if (transactor_.is_selected()) return transactor_.keep(message, to, upload);
  sender_.send(message, tag, to, upload);
  return {};
}

Publisher::WaitingPublish Publisher::begin_wait(const Message& message, PublishTag tag,
                                                std::vector<Bytes> pieces) {
  const Broker& broker = client_.broker();
  WaitingPublish publish{make_content(message, message.raw_properties),
                         message.mandatory,
                         message.properties.has_publisher,
                         tag,
                         broker.reactor().now() + broker.settings().publish_timeout,
                         std::move(pieces)};
  client_.intake().add_waiting(octets_of(publish.content, publish.pieces));
  client_.await_routable();
  return publish;
}

void Publisher::end_wait(const WaitingPublish& publish) {
  client_.intake().add_waiting(-octets_of(publish.content, publish.pieces));
}

Result<void> Publisher::route_late(const WaitingPublish& publish) {
  const Message message = message_of(publish.content, publish.mandatory);
  if (publish.pieces.empty()) return route_whole(message, publish.tag);
  const Result<Upload> upload = route_upload(message, publish.tag, publish.pieces);
  if (!upload) return std::unexpected(upload.error());
  return send(message, publish.tag, upload->to, &*upload);
}

void Publisher::route_waiting() {
  if (waiting_.empty() && !unrouted_) return;
  if (!client_.turn().may_route()) return client_.await_routable();
  Result<void> routed;
  while (routed && !waiting_.empty()) {
    if (!client_.turn().may_publish()) return;
    const WaitingPublish publish = std::move(waiting_.front());
    waiting_.pop_front();
    end_wait(publish);
    routed = route_late(publish);
  }
  if (routed && unrouted_) {
    const auto head = std::exchange(unrouted_, nullptr);
    end_wait(*head);
    routed = begin_upload(message_of(head->content, head->mandatory), head->tag, head->pieces);
  }
  if (!routed) return order_.sink().on_refused(routed.error(), ConversationSink::Cause::publish);
  if (when_routed_) return std::exchange(when_routed_, nullptr)();
  order_.sink().on_ready();
}

Result<void> Publisher::after_routed(std::string_view call, Order::Step rest) {
  if (waiting_.empty()) return rest();
  when_routed_ = order_.wait(call, std::move(rest));
  return {};
}

// A message that its publisher has numbered goes on though it is refused. Were it dropped, and a
// higher number taken after it, nobody would take it when it comes again.
void Publisher::on_tick(BootTime now) {
  const std::size_t before = waiting_.size();
  if (before == 0) return;
  const auto is_late = [now](const WaitingPublish& one) {
    return one.tag != 0 && now >= one.deadline;
  };
  for (WaitingPublish& publish : waiting_)
    if (publish.numbered && is_late(publish)) sender_.refuse(std::exchange(publish.tag, 0));
  erase_from(waiting_, [&](const WaitingPublish& publish) {
    if (!is_late(publish)) return false;
    end_wait(publish);
    sender_.refuse(publish.tag);
    return true;
  });
  if (waiting_.size() != before) order_.sink().on_ready();
}

void Publisher::drop_waiting() {
  for (const WaitingPublish& publish : std::exchange(waiting_, {}))
    end_wait(publish);
}

void Publisher::rest() {
  waiting_.shrink_to_fit();
  router_.rest();
}

// Groups::close() drops the parts that have gone ahead.
void Publisher::close() {
  drop_waiting();
  if (unrouted_) end_wait(*unrouted_);
  unrouted_.reset();
  upload_.reset();
}

}  // namespace warren::service
