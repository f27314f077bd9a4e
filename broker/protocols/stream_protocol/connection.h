// Connection: one client of the stream protocol. It decides when frames are read, and which ones
// end it. It keeps itself alive until it is closed; lives on its reactor.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>

#include "broker/protocols/common/client_connection.h"
#include "broker/protocols/stream_protocol/handshake.h"
#include "broker/protocols/stream_protocol/input.h"
#include "broker/protocols/stream_protocol/session.h"

namespace warren::stream_protocol {

class Connection final : public protocols::ClientConnection<Settings, Output> {
 public:
  Connection(const Shared& shared, net::Stream stream, net::ConnectionSlot slot);

 private:
  using Phase = protocols::Phase;

  bool is_handshake_complete() const override { return session_ != nullptr; }
  bool is_running() const { return closing_.is_open() && is_handshake_complete(); }
  void on_admitted();
  bool awaits_cluster() const;
  bool is_blocked() const;
  bool keeps_reading() const override { return !is_blocked(); }
  bool is_paused() const;
  void on_input() override;
  std::size_t partial_frame_bytes() const override { return input_.partial_frame_bytes(); }
  void take_input();
  Session::Verdict on_frame(const Frame& frame);

  void on_turn_end() override { go_on(); }
  void go_on() override;
  void on_body(ChannelNumber, const Bytes&, bool) override {}  // it has no channels
  void tick(BootTime now) override;

  void on_ended(const Error& why) override;
  void fail(Code code, const std::string& reason);
  void on_socket_lost() override;
  void finish();
  void on_closing() override { input_.release(); }
  void abort_channels() override;
  void on_released() override;

  void describe(const service::ListingRequest& listing,
                service::ClientDescription& description) const override;

  ConnectionContext context_;
  Input input_;
  Handshake handshake_;
  std::unique_ptr<Session> session_;                // null until Open has succeeded
  std::optional<std::uint32_t> close_correlation_;  // of the client's Close
  bool is_ended_ = false;                           // by the node or an operator
  bool was_paused_ = false;                         // when it last took input
};

}  // namespace warren::stream_protocol
