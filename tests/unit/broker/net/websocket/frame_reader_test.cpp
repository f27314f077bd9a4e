#include "broker/net/websocket/frame_reader.h"

#include <gtest/gtest.h>

namespace warren::net::websocket {
namespace {

// REQUIRES: the payload is shorter than 256 bytes.
std::string client_frame(int first_byte, const std::string& payload) {
  const std::string mask = "\x11\xa2\x33\xc4";
  std::string frame(1, static_cast<char>(first_byte));
  if (payload.size() < 126)
    frame += static_cast<char>(0x80 | payload.size());
  else
    frame += {'\xfe', '\0', static_cast<char>(payload.size())};
  frame += mask;
  for (std::size_t i = 0; i < payload.size(); ++i)
    frame += static_cast<char>(payload[i] ^ mask[i % 4]);
  return frame;
}

std::string payload_of(FrameReader& reader, std::string bytes) {
  bytes.resize(reader.decode(bytes));
  return bytes;
}

TEST(WebSocketReader, TheInputMayBeDividedAnywhere) {
  const std::string binary(201, '\xff');
  const std::string bytes = client_frame(0x01, "5 \xe2\x82") + client_frame(0x89, "ping") +
                            client_frame(0x00, "\xac") + client_frame(0x80, "") +
                            client_frame(0x8a, "pong") + client_frame(0x82, binary);
  for (std::size_t cut = 0; cut < bytes.size(); ++cut) {
    FrameReader reader;
    const std::string first = payload_of(reader, bytes.substr(0, cut));
    EXPECT_EQ(first + payload_of(reader, bytes.substr(cut)), "5 €" + binary) << cut;
    EXPECT_EQ(reader.take_ping(), "ping");
    EXPECT_FALSE(reader.end());
  }
}

TEST(WebSocketReader, ACloseFrameOrAViolationEndsTheInput) {
  const std::pair<std::string, int> cases[] = {
      {client_frame(0x88, ""), 1000},
      {client_frame(0x88, "\x0f\xa0ok"), 4000},
      {client_frame(0x88, "\x03\xed"), 1002},
      {client_frame(0x88, "x"), 1002},
      {client_frame(0x88, "\x03\xe8\xff"), 1007},
      {client_frame(0x81, "\xc0\x80"), 1007},
      {"\x82\x01x", 1002},
      {"\x82" + std::string(13, '\xff'), 1002},
      {client_frame(0xc2, "compressed"), 1002},
      {client_frame(0x83, "unknown"), 1002},
      {client_frame(0x8b, "unknown"), 1002},
      {client_frame(0x09, "fragmented ping"), 1002},
      {client_frame(0x89, std::string(126, 'x')), 1002},
      {client_frame(0x80, "continues nothing"), 1002},
      {client_frame(0x02, ""), 1002},
  };
  for (const auto& [bytes, code] : cases) {
    FrameReader reader;
    EXPECT_EQ(payload_of(reader, client_frame(0x82, "a") + bytes + client_frame(0x82, "b")), "a");
    EXPECT_EQ(std::to_underlying(reader.end().value().code), code);
  }
}

TEST(WebSocketReader, TextMustNotEndInsideACharacter) {
  FrameReader reader;
  payload_of(reader, client_frame(0x81, "\xe2\x82"));
  EXPECT_EQ(reader.end().value().code, CloseCode::invalid_text);
}

}  // namespace
}  // namespace warren::net::websocket
