// Commands: owns the channel of a client that has logged in, and passes each frame to its handler.
// Errors go to ConnectionContext::report. Owned by the connection; lives on its reactor.
#pragma once

#include "broker/protocols/stomp/sending.h"
#include "broker/protocols/stomp/subscriptions.h"

namespace warren::stomp {

class Commands final : private service::ChannelSink {
 public:
  explicit Commands(ConnectionContext& context);

  // Both REQUIRE: !is_busy(), and close() was not called. on_head() returns false if it must be
  // called again with the same frame.
  bool on_head(const Head& head);
  void on_piece(const Checked<BodyReader::Piece>& piece);
  bool is_busy() const { return channel_.is_busy() || transactions_.is_committing(); }
  // If true, no further frame may begin.
  bool has_too_many_receipts() const { return receipts_.is_full(); }

  void on_turn_end();
  void rest();
  const service::Channel& channel() const { return channel_; }

  void stop_deliveries() { deliveries_.stop(); }
  // True if close() would interrupt nothing, and would drop no receipt that the client can read.
  bool is_done() const;
  // See service::Channel::close(). Further calls do nothing.
  void close(bool output_arrives);

 private:
  Checked<bool> on_send(const Head& head);
  Checked<void> dispatch(const Head& head);
  Checked<void> run_immediate(const Head& head);
  void on_refused(const Error& error, Cause cause) override;
  void on_ready() override { context_.client.work_budget().touch(); }

  ConnectionContext& context_;
  Receipts receipts_;
  Acknowledgements acknowledgements_;
  Deliveries deliveries_;
  service::Channel channel_;
  QueueDeclarer declarer_;
  Transactions transactions_;
  Subscriptions subscriptions_;
  Sending sending_;
};

}  // namespace warren::stomp
