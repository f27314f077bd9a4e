#include "broker/cluster/membership/bootstrap_steps.h"

#include <gtest/gtest.h>

#include <cstddef>
#include <cstdint>
#include <vector>

#include "broker/catalog/catalog.h"
#include "broker/catalog/commands/metadata_commands.h"

namespace warren::cluster {
namespace {

struct BootstrappedCatalog {
  BootstrappedCatalog() {
    config.found.password_hash = "hash";
    belonging.cluster_id = 7;
    belonging.founders = {{NodeId(1), "one", DiskId(1), "one:1"}};
    belonging.level = Level(5);
  }
  void apply(const catalog::Command& command) {
    EXPECT_FALSE(state.apply(CatalogIndex(++index), command, Stamp()).outcome.error);
  }
  std::vector<catalog::Command> steps() {
    return bootstrap_steps(config, belonging, *state.snapshot());
  }
  // One leader commits at most `count` steps.
  void lead(std::size_t count = SIZE_MAX) {
    const std::vector<catalog::Command> all = steps();
    for (std::size_t i = 0; i < count && i < all.size(); ++i)
      apply(all[i]);
  }

  MemberConfig config;
  Belonging belonging;
  catalog::Catalog state;
  std::uint64_t index = 0;
};

TEST(BootstrapSteps, TheNextLeaderCompletesThemAfterAnyStep) {
  for (std::size_t count = 0; count <= BootstrappedCatalog().steps().size(); ++count) {
    BootstrappedCatalog cluster;
    cluster.lead(count);
    cluster.lead();
    const auto state = cluster.state.snapshot();
    // Without it, a node of release 0.5.0 opens guest.
    EXPECT_TRUE(state->parameters().find({"", catalog::internal_component, "bootstrap-level"}))
        << count;
    EXPECT_EQ(state->level(), Level(5)) << count;
  }
}

TEST(BootstrapSteps, AreNotRepeatedOnceANodeHasRegistered) {
  BootstrappedCatalog cluster;
  cluster.lead();
  cluster.apply(catalog::RegisterNode{"one", NodeId(1), DiskId(1), "one:1"});
  EXPECT_TRUE(cluster.steps().empty());
}

}  // namespace
}  // namespace warren::cluster
