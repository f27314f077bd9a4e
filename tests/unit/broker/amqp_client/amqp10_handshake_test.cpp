#include "broker/amqp_client/amqp10_handshake.h"

#include <gtest/gtest.h>

namespace warren::amqp_client {
namespace {

std::string amqp10_greeting(amqp10::SaslCode code = amqp10::SaslCode::ok,
                            std::uint32_t max_frame_size = 512) {
  amqp::OutputBuffer output;
  amqp10::FrameWriter frames(output);
  output.append(amqp10::sasl_protocol_header);
  frames.write_sasl(amqp10::SaslMechanisms{{"PLAIN", "ANONYMOUS"}});
  frames.write_sasl(amqp10::SaslOutcome{code});
  output.append(amqp10::amqp_protocol_header);
  frames.write(0, amqp10::Open{.max_frame_size = max_frame_size});
  return output.to_string();
}

// Passes `input` byte by byte. Returns all that the client has written, or its error.
std::string amqp10_response(std::string_view uri, std::string_view input = amqp10_greeting()) {
  amqp::OutputBuffer output;
  amqp10::FrameWriter frames(output);
  Amqp10Handshake handshake(parse_uri(uri).value(), {}, "id", frames);
  std::string_view unread = input.substr(0, 0);
  for (std::size_t count = 0; count < input.size(); ++count) {
    unread = {unread.data(), unread.size() + 1};
    const auto is_complete = handshake.read(unread);
    if (!is_complete) return is_complete.error();
    if (*is_complete) return output.to_string();
  }
  return "incomplete";
}

TEST(Amqp10Handshake, TheUriChoosesTheMechanismAndTheHostname) {
  EXPECT_TRUE(amqp10_response("amqp://u:p@h").contains(std::string_view("\0u\0p", 4)));
  EXPECT_TRUE(amqp10_response("amqp://h").contains("ANONYMOUS"));
  EXPECT_TRUE(amqp10_response("amqp://h/shop").contains("vhost:shop"));
  EXPECT_TRUE(amqp10_response("amqp://h/shop?hostname=other").contains("other"));
  const std::string greeting = amqp10_greeting();
  EXPECT_TRUE(amqp10_response("amqp://h?sasl=none", greeting.substr(greeting.rfind("AMQP")))
                  .starts_with(amqp10::amqp_protocol_header));
}

TEST(Amqp10Handshake, FailsWithTheReason) {
  EXPECT_EQ(amqp10_response("amqp://h", "HTTP/1.1"), "the server does not use AMQP 1.0");
  EXPECT_EQ(amqp10_response("amqp://h?sasl=none"), "the broker requires SASL");
  EXPECT_EQ(amqp10_response("amqp://h?sasl=external"), "the broker does not offer SASL EXTERNAL");
  EXPECT_TRUE(
      amqp10_response("amqp://h", amqp10_greeting(amqp10::SaslCode::auth)).contains("refused"));
  EXPECT_TRUE(
      amqp10_response("amqp://h", amqp10_greeting(amqp10::SaslCode::ok, 511)).contains("512"));
}

}  // namespace
}  // namespace warren::amqp_client
