// Connection: one client of a small text protocol. Each request and each reply is a line:
//
//   LOGIN user password vhost   OK
//   DECLARE queue               OK
//   PUBLISH queue body          CONFIRMED or REJECTED, later
//   CONSUME queue               OK, and then MESSAGE tag body for each message
//   ACK tag
//
// After any error the server sends CLOSED with the reason, and disconnects. Messages are limited to
// one line. It keeps itself alive until it is closed; its reactor.
#pragma once

#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "broker/net/buffered_stream.h"
#include "broker/net/listener.h"
#include "broker/service/channel.h"
#include "broker/service/reactor_contexts.h"

namespace warren::line {

net::ConnectionFactory connection_factory(const service::ReactorContexts& contexts);

class Connection final : public net::Connection,
                         public net::BufferedStream::Owner,
                         private service::ClientSink,
                         private service::ChannelSink,
                         private service::PublishSink,
                         private service::DeliverySink {
 public:
  Connection(const std::shared_ptr<service::ReactorContext>& context, std::uint64_t key,
             net::Stream stream, net::ConnectionSlot slot);
  void start(std::shared_ptr<Connection> self);

  void shut_down() override { on_ended(service::shutdown_error()); }
  void close() override;

 private:
  bool is_paused() const;
  Result<void> run(std::string_view line);
  void log_in(std::string_view arguments);
  void send(std::string_view line);
  void release_client();

  void on_input() override;
  void on_written() override;
  void on_broken(std::string_view) override { close(); }
  std::size_t partial_frame_bytes() const override { return 0; }

  void on_ended(const Error& why) override;
  void on_tick(BootTime) override {}
  void on_turn_end() override;
  bool wants_parts() const override { return false; }
  void on_body(ChannelNumber, const Bytes&, bool) override {}
  void describe(const service::ListingRequest& request,
                service::ClientDescription& description) const override;

  void on_refused(const Error& error, Cause) override { on_ended(error); }
  void on_ready() override { client_.work_budget().touch(); }
  void on_published(service::PublishTag, service::PublishResult result) override;
  void on_returned(const queue::Content&, std::span<const Bytes>) override {}

  bool has_room() const override;
  void deliver(const service::OutgoingMessage& outgoing) override;
  std::uint64_t written_bytes() const override { return written_bytes_; }
  bool supports_cancel_notify() const override { return false; }
  void on_cancelled(const std::string&) override {}

  std::shared_ptr<Connection> self_;  // null once it is closed
  net::ConnectionSlot slot_;
  service::Client client_;
  net::InputBudget input_budget_;
  net::BufferedStream stream_;
  std::optional<service::Channel> channel_;  // from the login on
  service::PublishTag last_tag_ = 0;
  std::uint64_t written_bytes_ = 0, sent_bytes_ = 0;
  bool logging_in_ = false, closing_ = false;
};

}  // namespace warren::line
