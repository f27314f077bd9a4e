// RequestLink: a link to the management node or to the transaction coordinator. It passes whole
// messages to their RequestHandler, one at a time. Owned by its session; lives on its reactor.
#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include "broker/base/fifo.h"
#include "broker/protocols/amqp10/links/incoming_link.h"
#include "broker/protocols/amqp10/request_handler.h"

namespace warren::amqp10 {

class RequestLink final : public IncomingLink, private RequestHandler::Responder {
 public:
  RequestLink(const Place& place, const Attach& attach);

  void rest() override { requests_.shrink_to_fit(); }
  AlarmPolicy alarm_policy() const override { return AlarmPolicy::keep_window_open; }
  void describe(SessionDescription& description) const override;

 private:
  struct Waiting {
    Delivery delivery;
    std::string message;
  };

  Checked<void> open(const Attach& attach) override;
  Checked<void> on_payload(std::string_view payload) override;
  void on_aborted() override;
  void run_requests();
  void respond(std::string encoded) override;
  void settle(const DeliveryState& outcome) override;
  void fail(const Failure& why) override { Link::fail(why); }
  void flush() override;
  bool is_done() const override { return !running_ && requests_.empty(); }
  void release(const std::function<void()>& done) override;

  const bool is_coordinator_;
  std::unique_ptr<RequestHandler> handler_;
  std::string arriving_;
  Fifo<Waiting> requests_;
  std::optional<Delivery> running_;
};

}  // namespace warren::amqp10
