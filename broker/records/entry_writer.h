// EntryWriter: converts views to entries of the stream protocol, as RabbitMQ 4.2 stores messages in
// a stream: in AMQP 1.0 encoding, with the annotations x-exchange and x-routing-key. Pure: any
// thread, one at a time.
#pragma once

#include <memory>
#include <span>

#include "broker/amqp10_codec/message_encoder.h"
#include "broker/amqp_codec/output_buffer.h"
#include "broker/base/bytes.h"
#include "broker/records/record_view.h"

namespace warren::records {

class EntryWriter {
 public:
  // `has_received_time`: see amqp10::StoredMessage.
  explicit EntryWriter(bool has_received_time = false) : has_received_time_(has_received_time) {}

  // Appends one entry. The body is `parts`, followed by `record.body`. If `owner` keeps that alive,
  // a large body is shared and not copied.
  void append(amqp::OutputBuffer& out, const RecordView& record,
              const std::shared_ptr<const void>& owner = nullptr,
              std::span<const Bytes> parts = {});

 private:
  const bool has_received_time_;
  amqp10::MessageEncoder encoder_;
};

}  // namespace warren::records
