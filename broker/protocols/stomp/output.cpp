#include "broker/protocols/stomp/output.h"

#include <utility>

#include "broker/base/utf8.h"
#include "broker/protocols/stomp/codec/negotiation.h"

namespace warren::stomp {

HeadWriter Output::begin(std::string_view command) {
  work_budget_.touch();
  frame_.clear();
  return {frame_, command, version_};
}

void Output::end_frame(std::string_view last_bytes) {
  buffer().append(last_bytes);
  queue_.end_message();
}

void Output::send(HeadWriter& frame, std::string_view body) {
  frame.end(body.size());
  frame_.append(body).append(frame_end);
  if (!sends_body_) return end_frame(frame_);
  held_.push_back(frame_);
  held_bytes_ += sizeof(std::string) + frame_.size();
  charge();
}

void Output::send_message(HeadWriter& frame, const queue::Delivery& delivery) {
  CHECK(!sends_body_, "a MESSAGE within another");
  const std::string_view body = delivery.content.body;
  std::uint64_t body_bytes = body.size();
  for (const queue::BodyPart& part : delivery.parts)
    body_bytes += part.size;
  frame.end(body_bytes);
  buffer().append(frame_);
  sends_body_ = !delivery.parts.empty();
  if (!sends_body_) {
    if (body.size() < amqp::OutputBuffer::copy_limit || should_copy(body.size()))
      buffer().append(body);
    else
      buffer().append(Bytes(delivery.content.owner, body));
    end_frame(frame_end);
  }
  mark_delivered();
}

void Output::add_body(const Bytes& bytes, bool is_last) {
  if (!sends_body_) return;
  buffer().append(bytes);
  mark_delivered();
  if (!is_last) return;
  end_frame(frame_end);
  for (const std::string& frame : std::exchange(held_, {}))
    end_frame(frame);
  held_bytes_ = 0;
  sends_body_ = false;
}

void Output::send_error(const Failure& failure) {
  HeadWriter frame = begin("ERROR");
  frame.add("message", failure.message).add("content-type", "text/plain");
  frame.add("version", supported_versions);
  if (failure.receipt_id) frame.add("receipt-id", *failure.receipt_id);
  if (failure.subscription) frame.add("subscription", *failure.subscription);
  send(frame, as_utf8(failure.detail));
}

void Output::send_heartbeat() {
  work_budget_.touch();
  end_frame("\n");
}

}  // namespace warren::stomp
