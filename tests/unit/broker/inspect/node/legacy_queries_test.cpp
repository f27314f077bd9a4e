// The queries are spelled out here, because released nodes send exactly these texts.
#include "broker/inspect/node/legacy_queries.h"

#include "broker/inspect/row_codec.h"
#include "tests/unit/broker/inspect/node/query_fixture.h"

namespace warren::inspect {
namespace {

using namespace std::string_literals;

class LegacyQueriesTest : public QueryFixture {
 protected:
  std::string ask_text(const std::string& kind) { return ask(3, kind); }
};

TEST_F(LegacyQueriesTest, AConnectionRowHasTheReleasedBytes) {
  EXPECT_EQ(ask_text("connections"),
            "\1"                                 // one row
            "\6a -> b\5node1\5guest\0\7running"  // name, node, user, vhost, state
            "\4fake\0\0\0\0\0\0"                 // protocol, mechanism, hosts, ports, ssl
            "\1\0\0\0\0\0\0\0"                   // channels, three limits, three counts, time
            "\1\7product\7longstr\4test"s);      // properties
}

TEST_F(LegacyQueriesTest, ChannelsAndConsumersNameTheirNode) {
  EXPECT_EQ(decode_rows<Channel>(ask_text("channels"), Form::released).at(0).node, "node1");
  const Consumer consumer = decode_rows<Consumer>(ask_text("consumers"), Form::released).at(0);
  EXPECT_EQ(consumer.node, "node1");
  EXPECT_EQ(consumer.arguments, (Arguments{{"x-flag", "bool", "true"}}));
}

TEST_F(LegacyQueriesTest, AnUnknownQueryIsAnsweredWithConsumers) {
  EXPECT_EQ(decode_rows<Consumer>(ask_text("no such query"), Form::released).at(0).tag, "tag");
}

TEST_F(LegacyQueriesTest, ClosesTheNamedConnection) {
  EXPECT_EQ(legacy::text_of({.asked = std::to_underlying(QueryKind::close_connection),
                             .name = "a -> b",
                             .reason = "why"}),
            "close connection a -> b\nwhy");
  EXPECT_EQ(ask_text("close connection other\nwhy"), "");
  EXPECT_EQ(ask_text("close connection other"), "");
  EXPECT_EQ(ask_text("close connection a -> b\nwhy"), "closed");
  EXPECT_EQ(connection_->ended, "CONNECTION_FORCED - why");
  EXPECT_EQ(decode_rows<std::string>(legacy::rows_of_reply("closed"), Form::released).size(), 1u);
}

TEST_F(LegacyQueriesTest, TellsHowFarTheNodeIsInLeaving) {
  health_.departure = cluster::Leaving::claiming;
  EXPECT_EQ(ask_text("leaving"), "\1\7leaving\1\2");
}

TEST_F(LegacyQueriesTest, TellsWhatItsClientsUseOfLimits) {
  health_.serving->clients.usage().take(metrics::Used::connections_of_user, "guest", std::nullopt);
  EXPECT_EQ(ask_text("usage"), "\1\1\1\5guest\1");
}

TEST_F(LegacyQueriesTest, NamesAQueueByItsNumber) {
  EXPECT_EQ(legacy::text_of(
                {.asked = std::to_underlying(QueryKind::publishers), .queues = {QueueId(12)}}),
            "publishers of 12");
  EXPECT_EQ(ask_text("publishers of 12"), "\0"s);
}

TEST_F(LegacyQueriesTest, ANodeWithoutAFrontEndHasARowButNoClients) {
  health_.serving = nullptr;
  EXPECT_EQ(decode_rows<Node>(ask_text("node"), Form::released).at(0).name, "node1");
  EXPECT_EQ(ask_text("connections"), "");
  EXPECT_EQ(ask_text("close connection a -> b\nwhy"), "");
}

}  // namespace
}  // namespace warren::inspect
