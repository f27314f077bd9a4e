#include "broker/protocols/mqtt/session/will.h"

#include <gtest/gtest.h>

namespace warren::mqtt {
namespace {

TEST(StoredWill, KeepsItsFormat) {
  const service::Message message{.exchange = "x",
                                 .routing_key = "key",
                                 .raw_properties = "pp",
                                 .body = Bytes::copy_of("gone"),
                                 .native = "slice"};
  EXPECT_EQ(encode_will(message), "\1\1x\3key\2pp\5slice\4gone");
}

TEST(StoredWill, IsClearedWithoutAPublishIfMalformed) {
  for (const char* stored : {"", "\2", "\1\1x\3k", "\1\1x\1k\1p\1s\1z"}) {
    const auto publishes = route_will({{"/"}, {}, stored}, catalog::Snapshot(), NodeId(1), 0);
    EXPECT_TRUE(publishes && publishes->empty());
  }
}

}  // namespace
}  // namespace warren::mqtt
