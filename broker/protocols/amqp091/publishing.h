// Publishing: basic.publish and its content frames, returns, confirms and transactions of one
// channel. Owned by the channel; lives on its reactor. Source: AMQP 0-9-1 §1.8, §1.9, §4.2.6.
#pragma once

#include <map>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include "broker/amqp_codec/content.h"
#include "broker/net/stall_watch.h"
#include "broker/protocols/amqp091/confirms.h"
#include "broker/protocols/amqp091/method_writer.h"
#include "broker/protocols/amqp091/settings.h"
#include "broker/service/channel.h"

namespace warren::amqp091 {

class Publishing final : public service::PublishSink {
 public:
  Publishing(const service::Settings& settings, MethodWriter answers, service::Channel& channel)
      : answers_(answers),
        service_channel_(channel),
        settings_(settings),
        stall_(settings.stall_timeout, least_body_progress) {
    reset_assembler();
  }

  Result<void> on(const amqp::BasicPublish& method);
  Result<void> on(const amqp::ConfirmSelect& method);
  Result<void> on(const amqp::TxSelect&);
  Result<void> on(const amqp::TxCommit&);
  Result<void> on(const amqp::TxRollback&);
  bool expects_content() const { return !content_->idle(); }
  Result<void> on_content(const amqp::Frame& frame);
  // As Channels::has_stalled_body(). `unread_bytes`: of this channel's next frame.
  bool is_stalled(BootTime now, std::size_t unread_bytes);
  void reset_stall() { stall_.reset(); }

  const Confirms& confirms() const { return confirms_; }
  void write_confirms();
  void rest() { confirms_.rest(); }
  void close();

 private:
  // See amqp_codec/retry_frames.h.
  struct Retries {
    service::SelectiveRetry& service;
    std::string incoming;                                // the token of the current message
    std::map<service::PublishTag, std::string> to_send;  // with the next nacks
  };

  Result<void> on_message(service::Message message);
  Result<void> assemble(const amqp::Frame& frame);
  Result<void> on_pieces();
  void reset_assembler();
  Result<service::PublishTag> next_tag();
  void write_nack(const Confirms::Answer& answer);
  void on_published(service::PublishTag tag, service::PublishResult result) override;
  void on_returned(const queue::Content& content, std::span<const Bytes> pieces) override;

  const MethodWriter answers_;
  service::Channel& service_channel_;
  const service::Settings& settings_;
  std::optional<amqp::ContentAssembler> content_;  // never empty
  service::Publisher::Incoming incoming_;
  std::string native_;               // of the current message; see amqp_codec/native_frames.h
  std::uint64_t content_bytes_ = 0;  // of all frames so far
  net::StallWatch stall_;            // of the current message
  Confirms confirms_;
  std::unique_ptr<Retries> retries_;  // null unless the client has asked for them
};

}  // namespace warren::amqp091
