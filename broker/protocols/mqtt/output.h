// Output: one connection's unsent packets. Packets cannot interleave, so it holds all others back
// while a large payload is sent in parts. Owned by the connection; lives on its reactor.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <utility>

#include "broker/amqp_codec/output_buffer.h"
#include "broker/protocols/common/bounded_output.h"
#include "broker/protocols/mqtt/codec/large_value.h"
#include "broker/queue/content.h"
#include "broker/service/client.h"

namespace warren::mqtt {

class Output final : public protocols::BoundedOutput {
 public:
  Output(const protocols::ConnectionSettings& settings, net::BufferedStream& stream,
         service::Client& client)
      : BoundedOutput(settings, stream, client.context().memory()),
        work_budget_(client.work_budget()) {}

  // The buffer for encode(). Schedules the end of the turn, where the connection calls flush().
  amqp::OutputBuffer& packets() {
    work_budget_.touch();
    return held_ ? *held_ : buffer();
  }
  // One of these two follows the head of a PUBLISH. REQUIRES: has_room() was true before the head.
  void payload(const queue::Content& content);
  void begin_large_payload() { held_ = std::make_unique<amqp::OutputBuffer>(); }
  // Replaces both the head and begin_large_payload().
  void begin_large_value(std::unique_ptr<LargeValue> value) {
    work_budget_.touch();
    value_ = std::move(value);
    begin_large_payload();
  }
  void add_large_payload(const Bytes& bytes, bool last);
  // Packets that are written after this call are never sent.
  void finish();
  bool is_finished() const { return is_finished_; }

  // Whether another delivery may be written.
  bool has_room() const { return !held_ && has_room_behind(0); }
  bool awaits_reader() const { return has_too_many_answers(held_bytes()); }
  std::uint64_t written_bytes() const { return sent_bytes() + size(); }

 private:
  std::size_t held_bytes() const override { return held_ ? held_->size() : 0; }

  service::WorkBudget& work_budget_;
  std::unique_ptr<amqp::OutputBuffer> held_;
  std::unique_ptr<LargeValue> value_;
  bool is_finished_ = false;
};

}  // namespace warren::mqtt
