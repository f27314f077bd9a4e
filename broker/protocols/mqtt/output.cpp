#include "broker/protocols/mqtt/output.h"

#include <string_view>
#include <utility>

namespace warren::mqtt {

void Output::payload(const queue::Content& content) {
  const std::string_view body = content.body;
  if (body.size() < amqp::OutputBuffer::copy_limit) return packets().append(body);
  packets().append(should_copy(body.size()) ? Bytes::copy_of(body) : Bytes(content.owner, body));
}

void Output::add_large_payload(const Bytes& bytes, bool last) {
  if (is_finished_) return;
  if (value_)
    value_->write(bytes, buffer());
  else
    buffer().append(bytes);
  if (last) value_.reset();
  mark_delivered();
  if (last) buffer().append_all(*std::exchange(held_, nullptr));
  work_budget_.touch();
}

void Output::finish() {
  is_finished_ = true;
  if (!held_) held_ = std::make_unique<amqp::OutputBuffer>();
}

}  // namespace warren::mqtt
