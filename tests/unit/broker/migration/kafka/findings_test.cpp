#include "broker/migration/kafka/findings.h"

#include <gtest/gtest.h>

#include <string>

namespace warren::migration {
namespace {

TEST(KafkaFindings, AShareGroupIsADegradation) {
  for (const bool allows : {false, true}) {
    std::string warning;
    const KafkaPlan plan{.allows_degraded = allows,
                         .warn = [&](const std::string& text) { warning = text; }};
    KafkaFindings findings(plan);
    findings.add(TopicCopies(), SourceGroups{{"g", {.is_share_group = true}}});
    EXPECT_TRUE(warning.contains("no share groups"));
    EXPECT_EQ(findings.problems().empty(), allows);
  }
}

}  // namespace
}  // namespace warren::migration
