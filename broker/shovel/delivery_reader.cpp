#include "broker/shovel/delivery_reader.h"

#include <algorithm>

#include "broker/amqp_codec/content.h"
#include "broker/amqp_codec/native_frames.h"
#include "broker/amqp_codec/properties.h"
#include "broker/amqp_codec/wire.h"

namespace warren::shovel {

void DeliveryReader::begin(Message message) {
  if (state_ != State::idle) reset();
  message_ = std::move(message);
  state_ = State::header;
}

Outcome<DeliveryReader::Step> DeliveryReader::add(const amqp::Frame& frame) {
  problem_.clear();
  if (state_ == State::idle) return Step::more;
  if ((state_ == State::header) != (frame.type == amqp::FrameType::header))
    return fault("the broker sent content frames in the wrong order");
  if (const auto piece = accepts_native_ ? amqp::native_piece_of(frame) : std::nullopt) {
    message_.native += *piece;
    return Step::more;
  }
  return state_ == State::header ? add_header(frame.payload) : add_body(frame.payload);
}

Outcome<DeliveryReader::Step> DeliveryReader::add_header(std::string_view payload) {
  amqp::WireReader header(payload);
  header.u32();  // class and weight
  size_ = header.u64();
  if (!header.ok() || size_ > amqp::body_size_limit)
    return fault("the broker sent an invalid content header");
  // Wait instead of failing: reconnecting would redeliver the same message, and count against its
  // delivery limit.
  const auto scan = amqp::scan_properties(header.rest());
  if (!scan)
    return wait_because("the properties of the next message cannot be read: " + scan.error().text);
  const std::size_t names = message_.exchange.size() + message_.routing_key.size();
  auto admission = allowance_->admit(names + message_.native.size() + header.rest().size(), size_);
  if (!admission) return Step::wait;
  if (admission->to_file) {
    auto file = SpoolFile::create(allowance_->spool_directory());
    if (!file) return wait_because(file.error());
    file_ = *std::move(file);
  } else if (size_ > 0) {
    memory_ = std::make_shared_for_overwrite<char[]>(size_);
  }
  message_.charge = std::move(admission->charge);
  message_.properties = header.rest();
  message_.may_have_user_id = scan->user_id.has_value();
  state_ = State::body;
  return size_ == 0 ? Step::complete : Step::more;
}

Outcome<DeliveryReader::Step> DeliveryReader::add_body(std::string_view payload) {
  if (payload.size() > size_ - received_)
    return fault("the broker sent a body that is longer than its header says");
  if (!file_)
    std::ranges::copy(payload, memory_.get() + received_);
  else if (const Outcome<> written = file_->append(payload); !written)
    return wait_because(written.error());
  received_ += payload.size();
  return received_ == size_ ? Step::complete : Step::more;
}

DeliveryReader::Step DeliveryReader::wait_because(std::string problem) {
  problem_ = std::move(problem);
  return Step::wait;
}

Message DeliveryReader::take() {
  CHECK(state_ == State::body && received_ == size_, "the message is not complete");
  Message message = std::move(message_);
  message.body = file_ ? Body(file_, size_) : Body(Bytes(memory_, {memory_.get(), size_}));
  reset();
  return message;
}

void DeliveryReader::reset() {
  state_ = State::idle;
  message_ = {};
  size_ = received_ = 0;
  memory_.reset();
  file_.reset();
  problem_.clear();
}

}  // namespace warren::shovel
