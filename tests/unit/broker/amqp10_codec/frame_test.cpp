#include <gtest/gtest.h>

#include "broker/amqp10_codec/frame.h"
#include "tests/unit/broker/amqp10_codec/wire_text.h"

namespace warren::amqp10 {
namespace {

// Decodes a canonical encoding, and checks that encoding restores it.
template <typename Composite>
Composite both_ways(const std::string& bytes) {
  const Composite decoded = decode<Composite>(Value::of(bytes)).value();
  std::string out;
  Writer writer(out);
  encode(writer, decoded);
  EXPECT_EQ(out, bytes);
  return decoded;
}

TEST(Amqp10Performatives, MissingFieldsHaveTheirDefaults) {
  const std::string bytes = compound("005310 d0", 8, wire("a101'c' 40 40 40 40 40 40 a301'x'"));
  const Open open = decode<Open>(Value::of(bytes)).value();
  EXPECT_EQ(open.max_frame_size, UINT32_MAX);
  EXPECT_FALSE(open.hostname);
  EXPECT_TRUE(has_symbol(open.offered_capabilities, "x"));
  EXPECT_TRUE(open.desired_capabilities.empty());
}

TEST(Amqp10Performatives, FlowHasTheSpecifiedOrder) {
  const Flow flow =
      both_ways<Flow>(wire("005313 c012 09 5201 5202 5203 5204 5205 5206 5207 5208 41"));
  EXPECT_TRUE(flow.next_incoming_id == 1u && flow.incoming_window == 2 &&
              flow.next_outgoing_id == 3 && flow.outgoing_window == 4);
  EXPECT_TRUE(flow.handle == 5u && flow.delivery_count == 6u && flow.link_credit == 7u &&
              flow.available == 8u);
  EXPECT_TRUE(flow.drain && !flow.echo);
}

TEST(Amqp10Performatives, ATargetMayBeACoordinator) {
  const std::string bytes = wire(
      "005312 c01f 07 a101'l' 43 42 5000 5001 005328 c004 01 a101'q' "
      "005330 c007 01 e004 01 a3 01't'");
  const Attach attach = both_ways<Attach>(bytes);
  EXPECT_EQ(attach.rcv_settle_mode, ReceiverSettleMode::second);
  EXPECT_TRUE(attach.source->address == "q");
  EXPECT_TRUE(attach.target->coordinator && has_symbol(attach.target->capabilities, "t"));
}

TEST(Amqp10Performatives, ATransactionalStateWrapsAnOutcome) {
  const std::string bytes =
      wire("005315 c016 05 41 43 40 41 005334 c00c 02 a001't' 005327 c003 02 41 42");
  const DeliveryState state = both_ways<Disposition>(bytes).state;
  EXPECT_EQ(state.outcome, Outcome::modified);
  EXPECT_TRUE(state.txn_id == "t" && state.delivery_failed && !state.undeliverable_here);
}

TEST(Amqp10Performatives, AnErrorNamesTheFirstBadField) {
  const auto error = [](std::size_t count, const char* fields) {
    const auto attach = decode<Attach>(Value::of(compound("005312 d0", count, wire(fields))));
    return attach ? "" : attach.error().description.substr(0, 7);
  };
  EXPECT_EQ(error(3, "a101ff 43 41"), "field 1");
  EXPECT_EQ(error(3, "a100 800000000100000000 41"), "field 2");
  EXPECT_EQ(error(2, "a100 43"), "field 3");
  EXPECT_EQ(error(4, "a100 43 41 5003"), "field 4");
  EXPECT_EQ(error(6, "a100 43 41 40 40 00532945"), "field 6");
  EXPECT_EQ(error(8, "a100 43 41 40 40 40 40 45"), "field 8");
  EXPECT_EQ(condition_of(decode<End>(Value::of(wire("00531845")))), condition::decode_error);
}

TEST(Amqp10Frame, WaitsForAWholeFrameAndSkipsItsExtendedHeader) {
  const std::string bytes = wire("00000012 03 00 0102 ffffffff 00531745 'hi'");
  for (std::size_t size = 0; size < bytes.size(); ++size) {
    std::string_view start(bytes.data(), size);
    EXPECT_FALSE(read_frame(start, 512).value());
    EXPECT_EQ(incomplete_frame_bytes(start), size < frame_header_bytes ? 0 : bytes.size());
  }
  std::string_view unread = bytes;
  const Frame frame = read_frame(unread, 512).value().value();
  EXPECT_EQ(frame.channel, 0x102);
  EXPECT_EQ(frame.performative.descriptor(), Descriptor::end);
  EXPECT_EQ(frame.payload, "hi");
  EXPECT_TRUE(unread.empty());
}

TEST(Amqp10Frame, RefusesMalformedFrames) {
  const auto read = [](std::string_view bytes) { return condition_of(read_frame(bytes, 512)); };
  for (const char* bad : {"00000201 02000000", "00000007 02000000", "00000008 01000000",
                          "00000008 03000000", "00000008 02020000"})
    EXPECT_EQ(read(wire(bad)), condition::framing_error) << bad;
  EXPECT_EQ(read(wire("00000009 02000000 40")), condition::decode_error);
  EXPECT_EQ(read(wire("00000009 02000000 00")), condition::decode_error);
}

TEST(Amqp10Frame, SplitsATransferAtThePeersLimit) {
  for (std::size_t size = 490; size < 505; ++size) {
    amqp::OutputBuffer out;
    FrameWriter frames(out);
    frames.set_max_frame_size(512);
    const std::size_t fitting = frames.begin_transfer(0, {}, size);
    const std::string bytes = out.to_string() + std::string(fitting, 'p');
    std::string_view unread = bytes;
    const Frame frame = read_frame(unread, 512).value().value();
    EXPECT_EQ(frame.payload.size(), fitting);
    EXPECT_EQ(decode<Transfer>(frame.performative)->more, fitting < size);
    EXPECT_TRUE(fitting == size || bytes.size() == 512);
  }
}

TEST(Amqp10Frame, ShortensAnErrorButNoOtherFieldToFit) {
  amqp::OutputBuffer out;
  FrameWriter frames(out);
  frames.set_max_frame_size(512);
  EXPECT_FALSE(frames.write(0, Attach{.name = std::string(600, 'n')}));
  EXPECT_TRUE(out.empty());
  EXPECT_TRUE(frames.write(0, Close{AmqpError{condition::not_found, std::string(600, '\xff')}}));
  const std::string bytes = out.to_string();
  std::string_view unread = bytes;
  const Frame frame = read_frame(unread, 512).value().value();
  EXPECT_EQ(decode<Close>(frame.performative).value().error->condition, condition::not_found);
}

}  // namespace
}  // namespace warren::amqp10
