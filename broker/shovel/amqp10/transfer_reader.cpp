#include "broker/shovel/amqp10/transfer_reader.h"

#include "broker/base/utf8.h"

namespace warren::shovel {

bool TransferReader::add(const amqp_client::DeliveryPart& part) {
  if (state_ == State::ready) decode(part);
  // Wait instead of failing: reconnecting would redeliver the same message, and count against its
  // delivery limit.
  if (state_ == State::unreadable) return false;
  problem_.clear();
  const std::size_t header_bytes =
      message_.routing_key.size() + message_.properties.size() + message_.native.size();
  auto admission = allowance_->readmit(message_.charge, header_bytes, file_ ? 0 : body_.size());
  if (!admission) return false;
  message_.charge = std::move(admission->charge);
  if (file_ || admission->to_file) {
    if (const Outcome<> written = write_to_file(); !written) {
      problem_ = written.error();
      return false;
    }
  }
  state_ = State::ready;
  return true;
}

void TransferReader::decode(const amqp_client::DeliveryPart& part) {
  if (part.is_first) decoder_.begin();
  const auto added = decoder_.add(part.payload, body_);
  const auto decoded = added && part.is_last ? decoder_.finish() : added;
  state_ = decoded ? State::decoded : State::unreadable;
  if (!decoded) problem_ = "the next message cannot be read: " + decoded.error().description;
  if (!decoded || !part.is_last) return;
  const amqp10::Sections& sections = decoder_.sections();
  const std::string_view key = sections.message_annotations.find("x-routing-key")
                                   .as_text()
                                   .value_or(sections.properties.subject.value_or(""));
  message_.tag = part.delivery_id;
  message_.redelivered = !sections.header.first_acquirer;
  message_.routing_key = key.size() <= UINT8_MAX && is_utf8(key) ? key : "";
  message_.properties = decoder_.raw_properties();
  message_.native = decoder_.native();
}

Outcome<> TransferReader::write_to_file() {
  if (!file_) {
    auto created = SpoolFile::create(allowance_->spool_directory());
    if (!created) return without_value(created);
    file_ = *std::move(created);
  }
  Outcome<> written = file_->append(body_);
  if (written) std::string().swap(body_);
  return written;
}

Message TransferReader::take() {
  Message message = std::move(message_);
  body_.shrink_to_fit();
  message.body = file_ ? Body(file_, file_->size()) : Body(Bytes(std::move(body_)));
  reset();
  return message;
}

void TransferReader::reset() {
  state_ = State::ready;
  message_ = {};
  std::string().swap(body_);
  file_.reset();
  problem_.clear();
}

}  // namespace warren::shovel
