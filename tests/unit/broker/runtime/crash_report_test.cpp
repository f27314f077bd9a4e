#include "broker/runtime/crash_report.h"

#include <gtest/gtest.h>

#include <csignal>

#include "broker/base/check.h"

namespace warren::runtime {
namespace {

TEST(CrashReportDeathTest, AFailedCheckLeavesAStackTraceAndEndsByItsSignal) {
  EXPECT_EXIT((report_crashes(), CHECK(false)), testing::KilledBySignal(SIGABRT),
              "CHECK failed.*Warren has crashed.*unit_runtime.*0x");
}

}  // namespace
}  // namespace warren::runtime
