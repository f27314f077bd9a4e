#include "broker/tls/hello_size_check.h"

namespace warren::tls {

namespace {

constexpr std::uint8_t handshake_record = 22, client_hello_message = 1;
constexpr std::uint8_t record_header_size = 5, message_header_size = 4;

}  // namespace

bool HelloSizeCheck::accepts(std::string_view bytes) {
  for (const char next : bytes) {
    const auto byte = static_cast<std::uint8_t>(next);
    if (record_header_bytes_ == record_header_size && record_left_ == 0) record_header_bytes_ = 0;
    if (record_header_bytes_ < record_header_size) {
      if (record_header_bytes_++ == 0) record_type_ = byte;
      record_left_ = static_cast<std::uint16_t>(record_left_ << 8 | byte);
      continue;
    }
    --record_left_;
    if (record_type_ == handshake_record && !accepts_handshake_byte(byte)) return false;
  }
  return true;
}

bool HelloSizeCheck::accepts_handshake_byte(std::uint8_t byte) {
  if (message_header_bytes_ == message_header_size && message_left_ == 0) message_header_bytes_ = 0;
  if (message_header_bytes_ == message_header_size)
    --message_left_;
  else if (message_header_bytes_++ == 0)
    message_type_ = byte;
  else
    message_left_ = message_left_ << 8 | byte;
  return message_type_ != client_hello_message || message_left_ <= max_hello_bytes;
}

}  // namespace warren::tls
