// The data types of MQTT packets. Pure: any thread, one at a time. Source: MQTT 5.0 §1.5.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string_view>

#include "broker/amqp_codec/wire.h"
#include "broker/protocols/mqtt/codec/reason_code.h"

namespace warren::mqtt {

// At most 65,535 bytes of UTF-8 without NUL.
bool is_mqtt_string(std::string_view bytes);
// Whether a valid string may be the topic of a message: it is not empty, and has no wildcard.
constexpr bool is_publishable(std::string_view topic) {
  return !topic.empty() && !topic.contains('+') && !topic.contains('#');
}

// After the first error every read returns zero or an empty view, so one check at the end suffices.
class PacketReader {
 public:
  explicit PacketReader(std::string_view bytes) : wire_(bytes) {}

  std::uint8_t u8() { return wire_.u8(); }
  std::uint16_t u16() { return wire_.u16(); }
  std::uint32_t u32() { return wire_.u32(); }
  std::uint32_t variable_integer();
  std::string_view raw(std::size_t size) { return wire_.raw(size); }
  std::string_view binary() { return wire_.raw(wire_.u16()); }
  std::string_view string();

  // Records an error unless the condition holds or there is one already.
  void require(bool condition, ReasonCode code, std::string_view text) {
    if (condition || !ok()) return;
    error_ = {code, text};
    wire_.fail(amqp::Fault::trailing);
  }
  bool ok() const { return wire_.ok(); }
  // The first error was that the bytes ended too early.
  bool is_truncated() const { return wire_.fault() == amqp::Fault::truncated; }
  // REQUIRES: !ok().
  const PacketError& error() const { return error_; }
  bool at_end() const { return wire_.at_end(); }
  std::string_view rest() const { return wire_.rest(); }

 private:
  amqp::WireReader wire_;
  PacketError error_{ReasonCode::malformed_packet, "the packet is truncated"};
};

constexpr std::size_t variable_integer_size(std::uint64_t number) {
  std::size_t size = 1;
  for (; number > 0x7f; number >>= 7)
    ++size;
  return size;
}

// `Out` is std::string or amqp::OutputBuffer.
template <typename Out>
void write_variable_integer(amqp::WireWriter<Out>& writer, std::uint64_t number) {
  CHECK(variable_integer_size(number) <= 4, "a variable byte integer of {}", number);
  for (; number > 0x7f; number >>= 7)
    writer.u8(static_cast<std::uint8_t>(number | 0x80));
  writer.u8(static_cast<std::uint8_t>(number));
}

// Also writes binary data.
template <typename Out>
void write_string(amqp::WireWriter<Out>& writer, std::string_view bytes) {
  CHECK(bytes.size() <= UINT16_MAX, "a string of {} bytes", bytes.size());
  writer.u16(static_cast<std::uint16_t>(bytes.size()));
  writer.raw(bytes);
}

}  // namespace warren::mqtt
