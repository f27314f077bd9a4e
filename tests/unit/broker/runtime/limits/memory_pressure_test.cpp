#include "broker/runtime/limits/memory_pressure.h"

#include <gtest/gtest.h>

#include <cstdint>

namespace warren::runtime {
namespace {

class MemoryPressureOf512MiB : public ::testing::Test {
 protected:
  MemoryPressure::Verdict at(Milliseconds time, std::uint64_t used_mib) {
    return pressure.update(time, {used_mib << 20, 307u << 20});
  }
  MemoryPressure pressure{512u << 20};
};

TEST_F(MemoryPressureOf512MiB, ClosesConnectionsOnlyIfAPeakLasts) {
  EXPECT_FALSE(at(Milliseconds(0), 384).is_critical);
  EXPECT_TRUE(at(Milliseconds(10), 401).refuses_clients);
  EXPECT_EQ(at(Milliseconds(5000), 416).excess_bytes, 0u);
  EXPECT_EQ(at(Milliseconds(5010), 396).excess_bytes, 4u << 20);
  EXPECT_FALSE(at(Milliseconds(5020), 376).is_critical);
  EXPECT_EQ(at(Milliseconds(5030), 416).excess_bytes, 0u);
}

TEST_F(MemoryPressureOf512MiB, ANodeThatStaysSlightlyCriticalServesItsConsumers) {
  EXPECT_TRUE(at(Milliseconds(0), 385).is_critical);
  const MemoryPressure::Verdict later = at(Milliseconds(60'000), 400);
  EXPECT_FALSE(later.refuses_clients);
  EXPECT_EQ(later.excess_bytes, 0u);
}

TEST_F(MemoryPressureOf512MiB, NearTheLimitTheLargestConnectionsGoAtOnceAndSmallOnesNever) {
  EXPECT_EQ(at(Milliseconds(0), 417).least_bytes, 16u << 20);
  EXPECT_EQ(at(Milliseconds(40), 417).least_bytes, 4u << 20);
  EXPECT_EQ(at(Milliseconds(60'000), 417).least_bytes, 64u << 10);
}

TEST_F(MemoryPressureOf512MiB, AHighWatermarkStillComesFirst) {
  EXPECT_GT(pressure.critical_bytes(460u << 20), 460u << 20);
  EXPECT_EQ(pressure.critical_bytes(1000u << 20), 480u << 20);
}

TEST_F(MemoryPressureOf512MiB, WithMuchMoreMemoryItIsRarelyChecked) {
  pressure.set_available_bytes(std::uint64_t{16} << 30);
  EXPECT_GT(at(Milliseconds(0), 1000).next_check, Milliseconds(5000));
}

}  // namespace
}  // namespace warren::runtime
