#include "broker/peers/grpc/grpc_version.h"

#include <gtest/gtest.h>

namespace warren::peers {
namespace {

TEST(GrpcVersion, EveryPatchOfTheTestedVersionIsTestedAndNoOtherVersion) {
  for (const char* version : {"1.51.0", "1.51.1", "1.51.3-dev"})
    EXPECT_TRUE(is_tested_grpc(version)) << version;
  for (const char* version : {"1.50.1", "1.52.0", "1.510.0", "11.51.1", "1.5", ""})
    EXPECT_FALSE(is_tested_grpc(version)) << version;
}

}  // namespace
}  // namespace warren::peers
