// Connection: one STOMP client. It decides when frames are read, and which ones end it. It
// keeps itself alive until it is closed; lives on its reactor.
#pragma once

#include <cstddef>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "broker/protocols/common/client_connection.h"
#include "broker/protocols/stomp/commands.h"
#include "broker/protocols/stomp/handshake.h"
#include "broker/protocols/stomp/input.h"

namespace warren::stomp {

class Connection final : public protocols::ClientConnection<Settings, Output> {
 public:
  Connection(const Shared& shared, net::Stream stream, net::ConnectionSlot slot);

 private:
  using Phase = protocols::Phase;

  bool is_handshake_complete() const override { return commands_ != nullptr; }
  bool is_running() const { return closing_.is_open() && is_handshake_complete(); }
  bool awaits_cluster() const;
  bool is_paused() const;
  void on_input() override;
  std::size_t partial_frame_bytes() const override { return input_.partial_head_bytes(); }
  void take_input();
  bool take_head();
  bool take_piece();
  void on_first_frame(const Head& head);
  void on_connected();

  void on_turn_end() override;
  void go_on() override;
  void on_body(ChannelNumber, const Bytes& bytes, bool last) override {
    output_.add_body(bytes, last);
  }
  void tick(BootTime now) override;

  void on_ended(const Error& why) override { report(failure_of(why)); }
  void report(const Failure& failure);
  void on_socket_lost() override;
  void finish();
  void on_closing() override { input_.release_head(); }
  void abort_channels() override;
  void on_released() override;

  void describe(const service::ListingRequest& request,
                service::ClientDescription& description) const override;

  ConnectionContext context_;
  Input input_;
  Handshake handshake_;
  std::unique_ptr<Commands> commands_;  // null until the client has logged in
  std::optional<std::string> disconnect_receipt_;
  bool was_paused_ = false;  // when it last took input
};

}  // namespace warren::stomp
