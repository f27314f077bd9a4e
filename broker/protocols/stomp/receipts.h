// Receipts: answers each frame that asks for a receipt, with RECEIPT or ERROR. Receipts are sent in
// the order of their frames, although publishes are confirmed in any order. Owned by Commands;
// lives on its reactor. Source: STOMP 1.2, "RECEIPT".
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <string_view>

#include "broker/base/fifo.h"
#include "broker/protocols/stomp/connection_context.h"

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
  void rest();

 private:
  struct Pending {
    std::uint32_t id_bytes = 0;
    std::optional<service::PublishResult> result;
  };

  void on_published(service::PublishTag tag, service::PublishResult result) override;
  void on_returned(const queue::Content&, std::span<const Bytes>) override {}  // none is mandatory
  void push(std::string_view id, std::optional<service::PublishResult> result);
  std::string_view first_id() const;
  void write_due();

  ConnectionContext& context_;
  std::string current_;
  bool has_current_ = false;
  Fifo<Pending> pending_;
  service::PublishTag first_tag_ = 1;  // of pending_.front()
  std::string ids_;                    // those of pending_, concatenated from first_id_at_ on
  std::size_t first_id_at_ = 0;
  service::Charge memory_;
};

}  // namespace warren::stomp
