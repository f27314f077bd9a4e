// Amqp10Link: the client's side of one AMQP 1.0 session with one link at a time: its windows,
// credit and settlements. It keeps no messages. Owned by an Amqp10Connection. Pure: one thread.
// Source: AMQP 1.0 §2.5, §2.6.
#pragma once

#include <cstddef>
#include <cstdint>
#include <expected>
#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include "broker/amqp10_codec/frame.h"

namespace warren::amqp_client {

// One frame of an incoming message. The payload is valid only during the handler's call.
struct DeliveryPart {
  std::uint32_t delivery_id = 0;
  std::string_view payload;
  bool is_first = true, is_last = true;
  bool is_aborted = false;  // the earlier parts must be dropped
};

// The outcome of a range of sent messages, which are numbered from 1. It may be reported again.
struct Settlement {
  std::uint64_t first = 0, last = 0;
  bool accepted = false;

  bool operator==(const Settlement&) const = default;
};

class Amqp10Link {
 public:
  struct Options {
    amqp10::Role role = amqp10::Role::sender;
    std::string address;
    bool presettled = false;  // messages get no outcome
    std::string filter;       // a receiver's encoded filter set, or empty
    std::string properties;   // an encoded map, or empty
    bool drains = false;      // a receiver asks for unused credit to be given up
    bool is_absent = false;   // the session begins without a link; see attach_receiver()
  };

  struct Handlers {
    // Required for a receiver. Returning false leaves the frame unhandled.
    std::function<bool(const DeliveryPart&)> on_part;
    // Required for a sender.
    std::function<void(const Settlement&)> on_settled;
  };

  // `frames` must outlive this.
  Amqp10Link(amqp10::FrameWriter& frames, Options options, Handlers handlers)
      : frames_(frames), options_(std::move(options)), handlers_(std::move(handlers)) {}

  // Begins the session and attaches the link. Returns false if attach does not fit into a frame.
  bool attach(std::string_view name);
  // REQUIRES: the session has begun without a link, or detach() has completed.
  bool attach_receiver(Options options, std::string_view name);
  // Closes a receiver's link, and drops its further deliveries. It has completed, and the broker
  // has requeued the unsettled messages, once is_detaching() is false.
  void detach();
  bool is_detaching() const { return state_ == State::detaching; }
  // Closes the link and ends the session.
  void end();
  // Returns false if the frame must be offered again. After an error the link is unusable.
  std::expected<bool, std::string> handle(const amqp10::Frame& frame);
  bool is_attached() const { return state_ == State::attached; }
  // The broker has accepted what attach() has sent.
  bool is_ready() const { return options_.is_absent ? session_.has_begun : is_attached(); }

  // The credit and the session's window allow another frame.
  bool can_send() const {
    return is_attached() && session_.remote_window > 0 &&
           (sender_.is_partial || sender_.credit > 0);
  }
  // Begins a transfer frame, and returns how many of `bytes` the caller must append to out().
  // `more` means that the message continues after `bytes`. REQUIRES: can_send().
  std::size_t begin_frame(std::size_t bytes, bool more);
  amqp::OutputBuffer& out() { return frames_.out(); }
  // Call when there is nothing to send. Gives up the credit if the broker has asked for that.
  void answer_drain();
  // The broker has announced a session window of 0, as it does during a resource alarm.
  bool is_blocked() const { return session_.is_blocked; }
  // The broker's limit in bytes; 0 if it has none.
  std::uint64_t max_message_size() const { return sender_.max_message_size; }

  // Lets the broker deliver `total` messages, counted from the attach. The credit is sent in
  // batches. REQUIRES: `total` never falls, and is less than 2^31 ahead of the deliveries.
  void allow(std::uint64_t total);
  // With `multiple`, also accepts all earlier deliveries.
  void accept(std::uint32_t delivery_id, bool multiple);
  // The broker had no messages for the latest credit. Only with Options::drains.
  bool is_drained() const { return receiver_.is_drained; }
  std::uint32_t credit() const;

 private:
  enum class State : std::uint8_t { detached, attaching, attached, detaching };
  struct Session {
    std::uint32_t next_outgoing_id = 0, next_incoming_id = 0, remote_window = 0;
    std::uint32_t handle_max = 0;
    bool is_blocked = false, has_begun = false;
  };
  struct Sender {
    std::uint64_t sent = 0, max_message_size = 0;
    std::uint32_t credit = 0;
    bool is_partial = false, drain = false;
  };
  struct Receiver {
    std::uint64_t received = 0, granted = 0, allowed = 0;  // complete messages since the attach
    std::optional<std::uint32_t> partial_id, first_unaccepted_id;
    bool is_drained = false;
  };

  bool sends() const { return options_.role == amqp10::Role::sender; }
  template <typename Performative>
  std::expected<bool, std::string> dispatch(amqp10::Value encoded);
  void on(const amqp10::Begin& begin);
  void on(const amqp10::Flow& flow);
  void on(const amqp10::Disposition& disposition);
  std::expected<bool, std::string> on_attach(amqp10::Value encoded);
  std::expected<bool, std::string> on_transfer(const amqp10::Frame& frame);
  bool write_attach(std::string_view name);
  void write_flow();

  amqp10::FrameWriter& frames_;
  Options options_;
  const Handlers handlers_;
  Session session_;
  Sender sender_;
  Receiver receiver_;
  std::uint32_t handle_ = 0, delivery_count_ = 0;
  State state_ = State::detached;
};

// "amqp:not-found: no queue 'q'".
std::string text_of(const amqp10::AmqpError& error);

// The error in a detach, end or close, or else `fallback`.
template <typename Performative>
std::string reason_in(amqp10::Value encoded, const char* fallback) {
  const auto decoded = amqp10::decode<Performative>(encoded);
  return decoded && decoded->error ? text_of(*decoded->error) : fallback;
}

}  // namespace warren::amqp_client
