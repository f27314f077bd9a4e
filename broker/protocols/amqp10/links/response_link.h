// ResponseLink: the half of a management link pair on which the broker sends. Responses are
// settled, and wait here for credit. Owned by its session; lives on its reactor. Source: AMQP
// Request-Response Messaging with Link Pairing 1.0.
#pragma once

#include <cstddef>
#include <functional>
#include <string>
#include "broker/base/fifo.h"
#include "broker/protocols/amqp10/links/outgoing_link.h"

namespace warren::amqp10 {

// Both halves of a pair must have the link property `paired`.
Checked<void> check_paired(const Attach& attach);

class ResponseLink final : public OutgoingLink {
 public:
  using OutgoingLink::OutgoingLink;

  void send(std::string message);
  std::size_t waiting() const { return responses_.size(); }

  void on_window_opened() override { flush(); }
  void rest() override { responses_.shrink_to_fit(); }
  void describe(SessionDescription& description) const override;

 private:
  Checked<void> open(const Attach& attach) override;
  void on_credit() override { flush(); }
  void flush() override;
  bool is_done() const override { return true; }
  void release(const std::function<void()>& done) override;
  void pop();

  Fifo<std::string> responses_;
  std::size_t written_bytes_ = 0;  // of the first
};

}  // namespace warren::amqp10
