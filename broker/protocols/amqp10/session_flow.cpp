#include "broker/protocols/amqp10/session_flow.h"

#include <utility>
#include "broker/base/check.h"
#include "broker/protocols/amqp10/serial_number.h"

namespace warren::amqp10 {

namespace {
// Some clients store it in a signed integer.
constexpr std::uint32_t unlimited_window = INT32_MAX;
}  // namespace

SessionFlow::SessionFlow(const Settings& settings, Output& output, std::uint16_t channel,
                         const Begin& begin)
    : settings_(settings),
      output_(output),
      channel_(channel),
      next_incoming_id_(begin.next_outgoing_id),
      incoming_window_(settings.incoming_window),
      remote_incoming_window_(begin.incoming_window),
      remote_outgoing_window_(begin.outgoing_window) {}

void SessionFlow::write_begin(std::uint16_t remote_channel) {
  write(Begin{.remote_channel = remote_channel,
              .next_outgoing_id = next_outgoing_id_,
              .incoming_window = incoming_window_,
              .outgoing_window = unlimited_window,
              .handle_max = settings_.link_max - 1});
}

void SessionFlow::write_flow(Flow flow) {
  incoming_window_ = is_window_open_ ? settings_.incoming_window : 0;
  flow.next_incoming_id = next_incoming_id_;
  flow.incoming_window = incoming_window_;
  flow.next_outgoing_id = next_outgoing_id_;
  flow.outgoing_window = unlimited_window;
  write(flow);
}

void SessionFlow::on_flow(const Flow& flow) {
  remote_incoming_window_ =
      Allowance{flow.next_incoming_id.value_or(0), flow.incoming_window}.left_at(next_outgoing_id_);
  remote_outgoing_window_ = flow.outgoing_window;
}

void SessionFlow::on_transfer() {
  ++next_incoming_id_;
  if (incoming_window_ > 0) --incoming_window_;
  if (remote_outgoing_window_ > 0) --remote_outgoing_window_;
}

void SessionFlow::update_window(bool is_open) {
  const bool has_changed = std::exchange(is_window_open_, is_open) != is_open;
  if (has_changed || (is_open && incoming_window_ <= settings_.incoming_window / 2)) write_flow({});
}

std::size_t SessionFlow::begin_transfer(const Transfer& transfer, std::size_t payload_bytes) {
  CHECK(may_transfer(), "the window of session {} is closed", channel_);
  --remote_incoming_window_;
  ++next_outgoing_id_;
  return output_.frames().begin_transfer(channel_, transfer, payload_bytes);
}

inspect::Amqp10Session SessionFlow::describe() const {
  return {.channel_number = channel_,
          .handle_max = settings_.link_max - 1,
          .next_incoming_id = next_incoming_id_,
          .incoming_window = incoming_window_,
          .next_outgoing_id = next_outgoing_id_,
          .remote_incoming_window = remote_incoming_window_,
          .remote_outgoing_window = remote_outgoing_window_};
}

}  // namespace warren::amqp10
