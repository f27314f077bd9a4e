#include "broker/net/websocket/frame_writer.h"

#include <gtest/gtest.h>

namespace warren::net::websocket {
namespace {

class WebSocketWriter : public testing::Test {
 protected:
  void queue_part(std::string_view bytes) { output_.buffer().append(bytes); }
  void queue_message(std::string_view bytes) {
    queue_part(bytes);
    output_.end_message();
  }
  std::string write_batch() {
    if (!writer_.begin_batch()) return {};
    std::string batch(writer_.unwritten());
    writer_.advance(batch.size());
    return batch;
  }

  OutputQueue output_{Milliseconds(1000)};
  FrameWriter writer_{output_, Messages::text};
};

TEST_F(WebSocketWriter, MessagesShareABatchAndOnlyUtf8IsText) {
  queue_message("x");
  queue_message("\xff");
  queue_message("€");
  EXPECT_EQ(write_batch(), "\x81\x01x\x82\x01\xff\x81\x03€");
  EXPECT_EQ(write_batch(), "");
}

TEST_F(WebSocketWriter, TheLastByteOfALongMessageDecidesItsType) {
  for (const auto& [last, opcode] : {std::pair("z", '\x01'), std::pair("\xff", '\x02')}) {
    queue_message("x");
    queue_message(std::string(FrameWriter::max_batch_bytes, 'y') + last);
    EXPECT_EQ(write_batch(), "\x81\x01x");
    EXPECT_EQ(write_batch().substr(0, 11), opcode + std::string("\x7f\0\0\0\0\0\1\0\0y", 10));
    EXPECT_EQ(write_batch(), std::string("\x80\x01") + last);
  }
}

TEST_F(WebSocketWriter, AnUnfinishedMessageIsBinaryAndAPongMayInterruptIt) {
  queue_part("x");
  EXPECT_EQ(write_batch(), "\x02\x01x");
  writer_.queue_pong("old");
  writer_.queue_pong("new");
  queue_message("y");
  EXPECT_EQ(write_batch(), "\x8a\x03new\x80\x01y");
}

TEST_F(WebSocketWriter, APartlyWrittenBatchStaysQueuedAndIsNotInterrupted) {
  queue_message("xyz");
  ASSERT_TRUE(writer_.begin_batch());
  writer_.advance(3);
  EXPECT_EQ(output_.size(), 3u);
  EXPECT_FALSE(writer_.begin_batch());
  EXPECT_EQ(writer_.close(CloseCode::normal), "");
  EXPECT_EQ(writer_.unwritten(), "yz");
}

TEST_F(WebSocketWriter, NothingFollowsTheCloseFrame) {
  EXPECT_EQ(writer_.close(CloseCode::protocol_error), "\x88\x02\x03\xea");
  queue_message("x");
  EXPECT_EQ(write_batch(), "");
  EXPECT_EQ(writer_.close(CloseCode::normal), "");
}

}  // namespace
}  // namespace warren::net::websocket
