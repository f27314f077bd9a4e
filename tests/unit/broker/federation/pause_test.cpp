#include "broker/federation/pause.h"

#include <gtest/gtest.h>

#include "broker/json/fields.h"

namespace warren::federation {
namespace {

Pause pause_after_storing(const Pause& pause) {
  const boost::json::value stored = pause.applied_to(boost::json::object());
  EXPECT_TRUE(Pause::is_valid(json_util::member(stored, "paused")));
  return Pause(stored);
}

TEST(Pause, CoversOnlyTheLinksThatAppearDuringAnImport) {
  Pause pause(json_util::parsed(R"({"paused": ["held"]})"));
  pause.begin_import({"running", "held"});
  pause = pause_after_storing(pause);
  EXPECT_TRUE(pause.covers("new") && pause.covers("held") && !pause.covers("running"));
  pause.end_import({"running", "held", "new"});
  EXPECT_EQ(pause.applied_to(boost::json::object()),
            json_util::parsed(R"({"paused": ["held", "new"]})"));
}

TEST(Pause, LeavesNoTraceOfAnImportThatAddsNoLink) {
  for (const Pause::Ids& links : {Pause::Ids(), Pause::Ids{"running"}}) {
    Pause pause(nullptr);
    pause.begin_import(links);
    pause.end_import(links);
    EXPECT_FALSE(pause.is_set());
  }
}

TEST(Pause, CoversTheWholeUpstreamIfNoLinkRanBefore) {
  Pause pause(nullptr);
  pause.begin_import({});
  pause = pause_after_storing(pause);
  EXPECT_TRUE(pause.covers("new") && !pause.covers_all());
  pause.end_import({"new"});
  EXPECT_TRUE(pause_after_storing(pause).covers_all());
}

TEST(Pause, LastsUntilTheLastOfTwoImportsEnds) {
  Pause pause(nullptr);
  pause.begin_import({"running"});
  pause.begin_import({"running", "first"});
  pause.end_import({"running", "first"});
  EXPECT_TRUE(pause_after_storing(pause).covers("second"));
  pause.end_import({"running", "first", "second"});
  EXPECT_TRUE(pause.covers("first") && pause.covers("second"));
  EXPECT_FALSE(pause.covers("running") || pause.covers("later"));
}

TEST(Pause, KeepsWhatAnOperatorSetsDuringAnImport) {
  Pause paused(json_util::parsed(R"({"paused": true})")), resumed(nullptr);
  paused.end_import({"link"});
  resumed.end_import({"link"});
  EXPECT_TRUE(paused.covers_all());
  EXPECT_FALSE(resumed.is_set());
}

}  // namespace
}  // namespace warren::federation
