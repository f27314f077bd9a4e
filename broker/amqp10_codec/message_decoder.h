// MessageDecoder: turns the payload of a delivery into the stored form of a message: 0-9-1
// properties, a native slice and a body (see sections.h). The contents of body sections are not
// inspected. It reuses its buffers for the next message. Pure: any thread, one at a time.
#pragma once

#include <cstddef>
#include <string>
#include <string_view>

#include "broker/amqp10_codec/sections.h"
#include "broker/amqp_codec/properties.h"

namespace warren::amqp10 {

// Errors: decode-error, and message-size-exceeded beyond metadata_bytes_limit. The caller limits
// the body. After an error, continue with decode() or begin().
class MessageDecoder {
 public:
  MessageDecoder() = default;
  MessageDecoder(const MessageDecoder&) = delete;
  MessageDecoder& operator=(const MessageDecoder&) = delete;

  // Decodes a complete payload and returns the body, which points into `payload` unless several
  // data sections had to be joined.
  Expected<std::string_view> decode(std::string_view payload);

  // The same for a payload that arrives in parts, split anywhere. add() appends the body's bytes to
  // `body`, which the caller may empty between calls.
  void begin();
  Expected<void> add(std::string_view part, std::string& body);
  Expected<void> finish();

  // The body has begun. From then until the next message, the three views below are valid.
  bool has_head() const { return sections_.body_kind != Descriptor::unknown; }
  const Sections& sections() const { return sections_; }  // its `body` is null
  std::string_view raw_properties() const { return raw_properties_; }
  const amqp::PropertyScan& scan() const { return scan_; }
  // Complete only after decode() or finish(). add() invalidates the view.
  std::string_view native() const { return native_; }

  // The capacity of its buffers. begin() frees large ones.
  std::size_t memory_bytes() const;

 private:
  class BodySink;

  Expected<void> consume(std::string_view part, BodySink& body);
  Expected<void> read_prefix(std::string_view& part, BodySink& body);
  Expected<void> begin_section(std::string_view start, const Extent& extent);
  Expected<void> convert_head(Descriptor body_kind);
  void store(std::string_view bytes, bool is_prefix, BodySink& body);

  std::string head_;    // the sections before the body
  std::string prefix_;  // the start of a section whose size is not known yet
  std::string raw_properties_;
  std::string native_;
  std::string joined_body_;
  Sections sections_;
  amqp::PropertyScan scan_;
  Descriptor section_ = Descriptor::unknown;  // the latest one
  std::size_t section_bytes_left_ = 0;
  std::size_t metadata_bytes_ = 0;
  std::size_t unstored_bytes_ = 0;  // at the start of head_
  std::size_t footer_bytes_ = 0;    // at the end of native_
};

}  // namespace warren::amqp10
