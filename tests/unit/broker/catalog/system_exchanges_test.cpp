#include "broker/catalog/system_exchanges.h"

#include <gtest/gtest.h>

#include "broker/catalog/catalog.h"

namespace warren::catalog {
namespace {

// A released version refuses the name, and all replicas must agree.
TEST(SystemExchanges, OnlyTheirNamesAreAcceptedAndOnlyFromTheirLevelOn) {
  Catalog catalog;
  std::uint64_t index = 0;
  const auto accepts = [&](const Command& command) {
    return !catalog.apply(CatalogIndex(++index), command, Stamp(1)).outcome.error;
  };
  ASSERT_TRUE(accepts(Found{.cluster_id = 1, .nodes = {{"node", NodeId(1), DiskId(1), ""}}}));
  const DeleteExchange deletion{"/", std::string(event_exchange)};
  ASSERT_TRUE(accepts(RaiseLevel{Level(2)}));
  EXPECT_FALSE(accepts(declare_system_exchange("/", event_exchange)));
  EXPECT_FALSE(accepts(deletion));
  ASSERT_TRUE(accepts(RaiseLevel{system_exchanges_level}));
  EXPECT_TRUE(accepts(declare_system_exchange("/", event_exchange)));
  EXPECT_TRUE(accepts(deletion));
  EXPECT_FALSE(accepts(declare_system_exchange("/", "amq.rabbitmq.other")));
}

}  // namespace
}  // namespace warren::catalog
