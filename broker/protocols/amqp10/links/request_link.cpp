#include "broker/protocols/amqp10/links/request_link.h"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <iterator>
#include <utility>
#include "broker/protocols/amqp10/address.h"
#include "broker/protocols/amqp10/links/response_link.h"
#include "broker/protocols/amqp10/management/management_node.h"
#include "broker/protocols/amqp10/transactions/coordinator.h"

namespace warren::amqp10 {

namespace {

// Requests whose responses have not been sent, for each link.
constexpr std::size_t most_open_requests = 16;
// Room for the largest definition or token.
constexpr std::size_t largest_request_bytes = 256u << 10;

}  // namespace

RequestLink::RequestLink(const Place& place, const Attach& attach)
    : IncomingLink(place, attach, largest_request_bytes),
      is_coordinator_(attach.target.value().coordinator) {}

Checked<void> RequestLink::open(const Attach& attach) {
  const RequestHandler::Context handler_context{client(), channel_number(), context().info, *this};
  Attach accepted = default_answer();
  accepted.max_message_size = largest_request_bytes;
  if (is_coordinator_) {
    accepted.target.value().capabilities.assign(std::begin(coordinator_capabilities),
                                                std::end(coordinator_capabilities));
    handler_ = make_coordinator(handler_context, context().transactions, attach);
  } else {
    if (auto paired = check_paired(attach); !paired) return paired;
    accepted.properties = attach.properties;
    handler_ = make_management_node(handler_context);
  }
  answer(accepted);
  flush();
  return {};
}

// Requests are charged like the responses that will replace them.
Checked<void> RequestLink::on_payload(std::string_view payload) {
  const Settings& settings = context().settings;
  if (context().output.held_bytes() >= settings.output_bytes + settings.answer_bytes)
    return link_failure(condition::resource_limit_exceeded,
                        "the connection has too many unfinished requests and responses");
  if (delivery().txn_id)
    return link_failure(condition::not_implemented, "a request cannot be part of a transaction");
  context().output.hold(payload.size());
  arriving_ += payload;
  if (is_receiving()) return {};
  if (is_coordinator_ && delivery().is_settled)
    return link_failure(condition::illegal_state,
                        "a message to the coordinator must not be settled");
  if (!is_coordinator_ && place().session.find_response_link(name()) == nullptr)
    return link_failure(condition::precondition_failed, "the link for responses is not attached");
  requests_.push_back({delivery(), std::exchange(arriving_, {})});
  run_requests();
  return {};
}

void RequestLink::on_aborted() {
  context().output.release(std::exchange(arriving_, {}).size());
}

void RequestLink::run_requests() {
  while (!running_ && !requests_.empty()) {
    const Waiting next = std::move(requests_.front());
    requests_.pop_front();
    context().output.release(next.message.size());
    running_ = next.delivery;
    handler_->on_request(next.message);
  }
}

void RequestLink::settle(const DeliveryState& outcome) {
  report(std::exchange(running_, std::nullopt).value(), outcome);
  wake();
}

void RequestLink::respond(std::string encoded) {
  settle({Outcome::accepted});
  if (ResponseLink* responses = place().session.find_response_link(name()))
    responses->send(std::move(encoded));
}

void RequestLink::flush() {
  run_requests();
  flush_outcomes();
  const ResponseLink* responses =
      is_coordinator_ ? nullptr : place().session.find_response_link(name());
  const std::size_t open_requests =
      requests_.size() + (responses != nullptr ? responses->waiting() : 0);
  if (open_requests > 0) poll();
  renew_credit(
      static_cast<std::uint32_t>(most_open_requests - std::min(open_requests, most_open_requests)));
}

void RequestLink::release(const std::function<void()>& done) {
  flush_outcomes();
  on_aborted();
  for (; !requests_.empty(); requests_.pop_front())
    context().output.release(requests_.front().message.size());
  if (handler_) handler_->close();
  done();
}

void RequestLink::describe(SessionDescription& description) const {
  description.add(row(is_coordinator_ ? "" : management_address, 0));
}

}  // namespace warren::amqp10
