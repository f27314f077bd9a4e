// Connection: one AMQP 1.0 client. It decides when frames are read, and which ones end it. It
// keeps itself alive until it is closed; lives on its reactor. Source: AMQP 1.0 §2.4.
#pragma once

#include <cstddef>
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

 private:
  using Phase = protocols::Phase;

  bool is_handshake_complete() const override { return handshake_.is_complete(); }
  bool is_running() const { return closing_.is_open() && handshake_.is_complete(); }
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
  void tick(BootTime now) override;
  void check_peer(BootTime now);

  void on_ended(const Error& why) override { fail(failure_of(why)); }
  void fail(const Failure& why);
  bool keeps_reading() const override { return !awaits_cluster(); }
  void on_socket_lost() override {}  // go_on() continues
  void finish();
  void on_closing() override;
  void abort_channels() override { sessions_.abort(); }
  void on_released() override;

  std::string_view state_name() const;
  void describe(const service::ListingRequest& request,
                service::ClientDescription& description) const override;

  Input input_;
  ConnectionContext context_;
  Handshake handshake_;
  Sessions sessions_;
  bool was_paused_ = false;  // when it last took input
};

}  // namespace warren::amqp10
