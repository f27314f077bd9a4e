#include "broker/protocols/stomp/codec/destination.h"

#include <gtest/gtest.h>

namespace warren::stomp {
namespace {

// Returns "exchange|key", or the error's message.
std::string route_of(std::string_view text) {
  Destination out{.exchange = "stale", .key = "stale"};
  const Checked<void> read = read_destination({"SEND", {{"destination", text}}}, "topics", out);
  return read ? out.exchange + "|" + out.key : read.error().message;
}

TEST(Destination, NamesAnExchangeAndAKey) {
  EXPECT_EQ(route_of("q"), "|q");
  EXPECT_EQ(route_of("/queue/a%2Fb%20"), "|a/b%20");
  EXPECT_EQ(route_of("/amq/queue/q"), "|q");
  EXPECT_EQ(route_of("/reply-queue/a/b"), "|a/b");
  EXPECT_EQ(route_of("/topic/a.#"), "topics|a.#");
  EXPECT_EQ(route_of("/exchange/x"), "x|");
  EXPECT_EQ(route_of("/exchange/x/k"), "x|k");
}

TEST(Destination, RefusesWhatCannotBeRouted) {
  for (const char* text : {"", "/queue", "/queue/", "/topic/a/b", "/exchange//k", "/exchange/x/a/b",
                           "/temp-queue/t", "/queue/\xff", "/queue/a\nb"})
    EXPECT_EQ(route_of(text), "Invalid destination") << text;
  EXPECT_EQ(route_of(std::string(256, 'q')), "Invalid destination");
  EXPECT_EQ(route_of("/queues/q"), "Unknown destination");
}

TEST(Destination, IsEscapedInDeliveries) {
  std::string out;
  append_destination(out, "a/b", "%\xc3\xa9");
  EXPECT_EQ(out, "/exchange/a%2Fb/%25%C3%A9");
}

// The digests were computed with Erlang's term_to_binary and md5.
TEST(Destination, DurableQueuesHaveRabbitMqsNames) {
  EXPECT_EQ(durable_queue_name("news", "sub-1").value(),
            "stomp-subscription-9jdnAJ8XKU6sYDzdutFVcg");
  EXPECT_EQ(durable_queue_name("", "a").value(), "stomp-subscription-e6_yXy8FgpYeSv0FejvE6Q");
  EXPECT_EQ(durable_queue_name("\xc3\xa9", "1").value(),
            "stomp-subscription-bpUn2Yf0scDm-aucoFMWbA");
}

}  // namespace
}  // namespace warren::stomp
