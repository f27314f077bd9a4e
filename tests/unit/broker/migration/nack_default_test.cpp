#include "broker/migration/nack_default.h"

#include <gtest/gtest.h>

namespace warren::migration {
namespace {

TEST(NackDefault, TheNoticeNamesAParameterThatWasSet) {
  const Api api{"api", {}, [](const Account&, const Api::Request&) -> Outcome<Api::Response> {
                  return Api::Response{204, nullptr};
                }};
  const std::string one = count_nacks_in(api, {"shop"}).value();
  EXPECT_TRUE(one.ends_with("'delivery-limit-counts-nacks:shop' is set.")) << one;
  const std::string two = count_nacks_in(api, {"shop", "/"}).value();
  EXPECT_TRUE(two.ends_with(":shop' is set, and likewise for 1 other vhost.")) << two;
}

}  // namespace
}  // namespace warren::migration
