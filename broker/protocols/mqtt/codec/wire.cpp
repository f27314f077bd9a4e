#include "broker/protocols/mqtt/codec/wire.h"

#include "broker/base/utf8.h"

namespace warren::mqtt {

bool is_mqtt_string(std::string_view bytes) {
  return bytes.size() <= UINT16_MAX && !bytes.contains('\0') && is_utf8(bytes);
}

// An encoding that is longer than necessary is accepted, because MQTT 3.1.1 allows it.
std::uint32_t PacketReader::variable_integer() {
  std::uint32_t number = 0;
  for (int shift = 0; shift < 28; shift += 7) {
    const std::uint8_t byte = u8();
    number |= (byte & 0x7fu) << shift;
    if (byte < 0x80) return ok() ? number : 0;
  }
  require(false, ReasonCode::malformed_packet, "a variable byte integer has more than four bytes");
  return 0;
}

std::string_view PacketReader::string() {
  const std::string_view text = binary();
  require(is_mqtt_string(text), ReasonCode::malformed_packet,
          "a string is not valid UTF-8, or contains NUL");
  return text;
}

}  // namespace warren::mqtt
