// IncomingMessage: passes the body of one SEND to the publisher as it arrives, and reserves the
// memory for it. Its size may be unknown until it ends. Owned by Sending; lives on its reactor.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "broker/protocols/stomp/codec/frame.h"
#include "broker/protocols/stomp/settings.h"
#include "broker/service/publish/publisher.h"

namespace warren::stomp {

class IncomingMessage {
 public:
  struct Start {
    service::Message head;  // its views must stay valid until the last piece
    std::optional<std::uint64_t> body_bytes;
    service::PublishTag tag = 0;
    service::Enlistment enlistment;
  };
  IncomingMessage(service::Publisher& publisher, const Settings& settings, Start start);

  // The last piece publishes the message. REQUIRES: the channel is not busy.
  Result<void> add(const BodyReader::Piece& piece);

 private:
  std::uint64_t expected_bytes() const;
  Result<void> reserve();
  Result<void> send_part();
  Result<void> publish(std::string_view last_bytes);

  service::Publisher& publisher_;
  const Settings& settings_;
  Start start_;
  std::string buffered_;
};

}  // namespace warren::stomp
