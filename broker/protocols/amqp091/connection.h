// Connection: one client, from the protocol header to the last byte. It decides when frames are
// read, and which ones end it. It keeps itself alive until it is closed; its reactor.
// Source: AMQP 0-9-1 §1.4, §2.2.4, §4.2, §4.10.
#pragma once

#include <cstddef>
#include <memory>
#include <string>
#include <string_view>
#include "broker/net/stall_watch.h"
#include "broker/protocols/amqp091/channels.h"
#include "broker/protocols/amqp091/handshake.h"
#include "broker/protocols/amqp091/input.h"
#include "broker/protocols/amqp091/output.h"
#include "broker/protocols/common/client_connection.h"
#include "broker/protocols/common/handover.h"

namespace warren::amqp091 {

class Connection final : public protocols::ClientConnection<Settings, Output> {
 public:
  using SharedTakeOver = std::shared_ptr<const protocols::TakeOver>;

  Connection(const Shared& shared, net::Stream stream, net::ConnectionSlot slot,
             SharedTakeOver start_amqp10);

 private:
  using Phase = protocols::Phase;

  bool is_handshake_complete() const override {
    return handshake_.step() == Handshake::Step::running;
  }
  bool is_running() const { return closing_.is_open() && is_handshake_complete(); }
  bool awaits_cluster() const;
  bool is_paused() const;
  std::string_view state_name() const;
  void describe(const service::ListingRequest& request,
                service::ClientDescription& description) const override;

  void on_input() override;
  std::size_t partial_frame_bytes() const override { return input_.partial_frame_bytes(); }
  void reserve_frame();
  void take_header();
  void hand_over();
  void take_frames();
  void on_frame(const amqp::Frame& frame);
  void on_method(std::string_view payload);
  void on_handshake_error(const Error& error, const amqp::MethodInfo& method);

  void on_turn_end() override;
  void go_on() override;
  void tell_blocked();
  void on_body(ChannelNumber channel, const Bytes& bytes, bool last) override;
  void tick(BootTime now) override;
  bool is_input_stalled(BootTime now);
  void close_if_stalled(BootTime now);

  void on_ended(const Error& why) override { fail(ChannelNumber{0}, why, {}); }
  void fail(ChannelNumber channel, const Error& error, const amqp::MethodInfo& method);
  void on_closing_method(std::string_view payload);
  bool keeps_reading() const override { return !awaits_cluster(); }
  void on_socket_lost() override;
  void finish();
  void on_closing() override;
  void abort_channels() override { channels_.abort(); }
  void on_released() override;

  const std::shared_ptr<service::ReactorContext> context_;
  const SharedTakeOver start_amqp10_;
  Input input_;
  Handshake handshake_;
  Channels channels_;
  net::StallWatch body_stall_;
  std::size_t frame_bytes_ = 0;  // reserved for the frame that is arriving
  std::string blocked_reason_;   // empty unless connection.blocked was sent
  BootTime held_up_at_{0};       // when the cluster, not an alarm, last blocked it
  bool stalled_ = false;         // it was paused when it last took frames
  bool deaf_ = false;            // after a frame error nothing can be parsed
};

}  // namespace warren::amqp091
