// Connection: one AMQP 1.0 client. It decides when frames are read, and how the connection ends. It
// keeps itself alive until it is closed; lives on its reactor. Source: AMQP 1.0 §2.4.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <string_view>
#include "broker/protocols/amqp10/handshake.h"
#include "broker/protocols/amqp10/input.h"
#include "broker/protocols/amqp10/sessions.h"
#include "broker/protocols/common/client_connection.h"
#include "broker/protocols/common/handover.h"

namespace warren::amqp10 {

class Connection final : public protocols::ClientConnection<Settings, Output> {
 public:
  static void start(const std::shared_ptr<const Settings>& settings,
                    const std::shared_ptr<service::ReactorContext>& context,
                    protocols::Handover handover);
  Connection(const Shared& shared, protocols::Handover handover);

  // Closes the socket without sending a frame.
  void close() override;

 private:
  enum class State : std::uint8_t {
    open,
    finishing,   // the client has sent close, or is gone: its links are being released
    releasing,   // the same for its exclusive queues
    close_sent,  // with an error; only the client's close is handled
    draining,    // the last bytes go out, and the client disconnects
    hanging_up,  // the last bytes go out, and the broker disconnects
    closed
  };

  bool is_running() const { return state_ == State::open && handshake_.is_complete(); }
  bool awaits_cluster() const;
  bool is_paused() const;

  void on_input() override;
  std::size_t partial_frame_bytes() const override;
  void take_input();
  bool take_header();
  bool take_frame();
  Checked<void> on_frame(const Frame& frame);

  void on_turn_end() override;
  void go_on() override;
  void on_body(ChannelNumber channel, const Bytes& bytes, bool last) override;
  void on_tick(BootTime now) override;
  void check_peer(BootTime now);

  void on_ended(const Error& why) override { fail(failure_of(why)); }
  void fail(const Failure& why);
  void on_broken(std::string_view why) override;
  void finish();
  void on_released();
  void enter(State state);

  std::string_view state_name() const;
  void describe(const service::ListingRequest& request,
                service::ClientDescription& description) const override;

  Input input_;
  ConnectionContext context_;
  Handshake handshake_;
  Sessions sessions_;
  State state_ = State::open;
  BootTime deadline_;        // of the handshake, or of the closing state
  bool was_paused_ = false;  // when it last took input
};

}  // namespace warren::amqp10
