// HelloSizeCheck: follows the unencrypted records that a client sends, to find a ClientHello that
// announces too many bytes. OpenSSL has no limit below 128 KiB for it, and takes that memory as
// soon as it has the header. RFC 8446 §4 and §5.1. Owned by a Session; pure.
#pragma once

#include <cstdint>
#include <string_view>

namespace warren::tls {

class HelloSizeCheck {
 public:
  static constexpr std::uint32_t max_hello_bytes = 32u << 10;

  // Takes the next bytes from the socket.
  bool accepts(std::string_view bytes);

 private:
  bool accepts_handshake_byte(std::uint8_t byte);

  // Each header is collected in its number, and then counted down there.
  std::uint32_t message_left_ = 0;
  std::uint16_t record_left_ = 0;
  std::uint8_t record_type_ = 0, record_header_bytes_ = 0;
  std::uint8_t message_type_ = 0, message_header_bytes_ = 0;
};

}  // namespace warren::tls
