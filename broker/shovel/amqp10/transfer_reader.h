// TransferReader: assembles AMQP 1.0 deliveries within an allowance. A message does not announce
// its size, so each frame decides again whether the body stays in memory, moves to a file, or has
// to wait. Owned by a Link. One thread.
#pragma once

#include <memory>
#include <string>

#include "broker/amqp10_codec/message_decoder.h"
#include "broker/amqp_client/amqp10_link.h"
#include "broker/shovel/message.h"

namespace warren::shovel {

class TransferReader {
 public:
  explicit TransferReader(std::shared_ptr<Allowance> allowance)
      : allowance_(std::move(allowance)) {}

  // Returns false if the same part must be added again later. REQUIRES: it is not aborted.
  bool add(const amqp_client::DeliveryPart& part);
  // REQUIRES: the last part was added.
  Message take();
  // Drops the delivery that is being read.
  void reset();

  // Why the last part has to wait. Empty if it only waits for the allowance.
  const std::string& problem() const { return problem_; }

 private:
  enum class State : std::uint8_t { ready, decoded, unreadable };

  void decode(const amqp_client::DeliveryPart& part);
  Outcome<> write_to_file();

  std::shared_ptr<Allowance> allowance_;
  amqp10::MessageDecoder decoder_;
  State state_ = State::ready;  // of the current part
  Message message_;
  std::string body_;  // the bytes that are not in the file
  std::shared_ptr<SpoolFile> file_;
  std::string problem_;
};

}  // namespace warren::shovel
