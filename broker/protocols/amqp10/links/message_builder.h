// MessageBuilder: completes a decoded message for the service, with its exchange, its routing key
// and its delay. Owned by a PublishingLink; lives on its reactor.
#pragma once

#include <optional>
#include <string>
#include <utility>
#include "broker/amqp10_codec/message_decoder.h"
#include "broker/protocols/amqp10/address.h"
#include "broker/protocols/amqp10/failure.h"
#include "broker/service/message.h"

namespace warren::amqp10 {

class MessageBuilder {
 public:
  // Without a target, each message names its own in `to`.
  void set_target(Address target, JmsType type = JmsType::none) {
    jms_type_ = type;
    address_ = std::move(target);
    is_anonymous_ = false;
  }
  bool is_anonymous() const { return is_anonymous_; }
  // The link's target, or that of its last message.
  const Address& address() const { return address_; }
  JmsType jms_type() const { return jms_type_; }

  // Sets all but the body. The views point into this object, the decoder and `edited`.
  Checked<void> build(const MessageDecoder& decoder, service::Message& message,
                      std::string& edited);

 private:
  Checked<void> read_to(const Sections& sections);

  bool is_anonymous_ = true;
  JmsType jms_type_ = JmsType::none;
  Address address_;
  std::optional<std::string> last_to_;  // from which address_ was parsed
};

}  // namespace warren::amqp10
