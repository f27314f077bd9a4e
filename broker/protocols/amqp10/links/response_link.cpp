#include "broker/protocols/amqp10/links/response_link.h"

#include <string_view>
#include <utility>
#include "broker/protocols/amqp10/address.h"

namespace warren::amqp10 {

Checked<void> check_paired(const Attach& attach) {
  if (attach.properties.find("paired").as_bool().value_or(false)) return {};
  return link_failure(condition::invalid_field,
                      "a management link needs the link property 'paired' with the value true");
}

Checked<void> ResponseLink::open(const Attach& attach) {
  if (auto paired = check_paired(attach); !paired) return paired;
  Attach accepted = default_answer();
  accepted.snd_settle_mode = SenderSettleMode::settled;
  accepted.properties = attach.properties;
  answer(accepted);
  return {};
}

void ResponseLink::send(std::string message) {
  if (auto fits = check_size(message.size()); !fits) return fail(fits.error());
  context().output.hold(message.size());
  responses_.push_back(std::move(message));
  flush();
}

void ResponseLink::flush() {
  while (!responses_.empty() && (written_bytes_ > 0 || credit() > 0)) {
    if (!place().flow.may_transfer()) return;
    if (written_bytes_ == 0) begin_delivery({});
    const std::string_view rest = std::string_view(responses_.front()).substr(written_bytes_);
    const std::size_t count = begin_frame(rest.size(), false);
    context().output.frames().out().append(rest.substr(0, count));
    written_bytes_ += count;
    if (count == rest.size()) pop();
  }
  if (!wants_flow()) return;
  if (wants_drain()) use_credit(credit());
  write_flow(responses_.size());
}

void ResponseLink::pop() {
  context().output.release(responses_.front().size());
  responses_.pop_front();
  written_bytes_ = 0;
}

void ResponseLink::release(const std::function<void()>& done) {
  while (!responses_.empty())
    pop();
  done();
}

void ResponseLink::describe(SessionDescription& description) const {
  description.add(row(management_address, true));
}

}  // namespace warren::amqp10
