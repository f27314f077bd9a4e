// Parses and writes AMQP 1.0 frames. It does no I/O, and parses in place. Pure: any thread, one at
// a time. Source: AMQP 1.0 §2.2, §2.3, §5.3.1.
//
//   size (4) | data offset in words (1) | type (1) | channel (2) | ignored | performative | payload
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "broker/amqp10_codec/performatives.h"
#include "broker/amqp_codec/output_buffer.h"

namespace warren::amqp10 {

inline constexpr std::string_view amqp_protocol_header{"AMQP\x00\x01\x00\x00", 8};
inline constexpr std::string_view sasl_protocol_header{"AMQP\x03\x01\x00\x00", 8};
inline constexpr std::size_t frame_header_bytes = 8;
inline constexpr std::uint32_t min_max_frame_size = 512;

enum class FrameType : std::uint8_t { amqp, sasl };

struct Frame {
  FrameType type = FrameType::amqp;
  std::uint16_t channel = 0;
  Value performative;  // a described value, or null in a heartbeat
  std::string_view payload;
};

// Removes the first frame from `unread`, or returns nullopt if more bytes are needed. Errors:
// framing-error, decode-error. Nothing can be parsed after an error.
Expected<std::optional<Frame>> read_frame(std::string_view& unread, std::uint32_t max_frame_size);

// The declared size of the first frame if it is incomplete, and 0 otherwise.
std::size_t incomplete_frame_bytes(std::string_view unread);

// Writes frames to one connection's output, within the peer's max-frame-size.
class FrameWriter {
 public:
  // `out` must outlive the writer. Frames have no size limit until one is set.
  explicit FrameWriter(amqp::OutputBuffer& out) : out_(out) {}
  // REQUIRES: size >= min_max_frame_size.
  void set_max_frame_size(std::uint32_t size);
  std::uint32_t max_frame_size() const { return max_frame_size_; }

  // Returns false, and writes nothing, if the frame is too large for the peer. An error is
  // shortened to fit, so only frames with long names, termini or maps can fail.
  template <typename Performative>
  bool write(std::uint16_t channel, const Performative& performative) {
    if (try_write(FrameType::amqp, channel, performative)) return true;
    Performative shorter = performative;
    if constexpr (requires { shorter.error; }) shorten(shorter.error);
    if constexpr (requires { shorter.state; }) shorten(shorter.state.error);
    return try_write(FrameType::amqp, channel, shorter);
  }
  template <typename Performative>
  bool write_sasl(const Performative& performative) {
    return try_write(FrameType::sasl, 0, performative);
  }
  void heartbeat();

  // Begins one transfer frame, and returns how many of `payload_bytes` fit in it. The caller must
  // append exactly that many to out(). `more` is also set if some did not fit.
  // REQUIRES: the tag and the transaction id have at most 32 bytes each.
  std::size_t begin_transfer(std::uint16_t channel, const Transfer& transfer,
                             std::size_t payload_bytes);
  amqp::OutputBuffer& out() { return out_; }

 private:
  template <typename Performative>
  void prepare(const Performative& performative) {
    frame_.resize(frame_header_bytes);
    Writer writer(frame_);
    encode(writer, performative);
  }
  template <typename Performative>
  bool try_write(FrameType type, std::uint16_t channel, const Performative& performative) {
    prepare(performative);
    return flush(type, channel, 0);
  }
  bool flush(FrameType type, std::uint16_t channel, std::size_t payload_bytes);
  static void shorten(std::optional<AmqpError>& error);

  amqp::OutputBuffer& out_;
  std::string frame_;  // the header and the performative
  std::uint32_t max_frame_size_ = UINT32_MAX;
};

}  // namespace warren::amqp10
