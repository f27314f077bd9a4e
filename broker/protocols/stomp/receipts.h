// Receipts: answers each frame that asks for a receipt, with RECEIPT or ERROR. Receipts are sent in
// the order of their frames, although publishes are confirmed in any order. Owned by Commands;
// lives on its reactor. Source: STOMP 1.2, "RECEIPT".
#pragma once

#include <span>
#include <string>
#include <string_view>

#include "broker/protocols/stomp/connection_context.h"
#include "broker/protocols/stomp/pending_receipts.h"

namespace warren::stomp {

class Receipts final : public service::PublishSink {
 public:
  explicit Receipts(ConnectionContext& context)
      : context_(context), memory_(context.client.context().memory(), service::Pool::pending) {}

  // Makes the frame the current one, to which the next three calls refer.
  void begin_frame(const Head& head);
  void complete_frame();
  void fail_frame(Failure failure);
  // The frame is complete when the returned tag is confirmed. It is 0 if no receipt is wanted.
  service::PublishTag await_confirm();

  // Adds a receipt that only waits for earlier ones.
  void add(std::string_view id);
  // Fails the connection if the message of the next receipt was not accepted.
  void report_refusal();
  bool empty() const { return pending_.empty(); }
  // If true, no further frame may begin.
  bool is_full() const {
    return memory_.bytes() >= context_.settings.receipt_bytes || memory_.is_excessive();
  }
  void rest() { pending_.shrink(); }

 private:
  void on_published(service::PublishTag tag, service::PublishResult result) override;
  void on_returned(const queue::Content&, std::span<const Bytes>) override {}  // none is mandatory
  bool report_over_limit() override;

  ConnectionContext& context_;
  std::string current_;
  bool has_current_ = false;
  PendingReceipts pending_;
  service::Charge memory_;
};

}  // namespace warren::stomp
