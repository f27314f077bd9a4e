#include "broker/catalog/recovery_marks.h"

#include <gtest/gtest.h>

#include "broker/catalog/tables.h"

namespace warren::catalog {
namespace {

TEST(RecoveryMarks, LimitTheEntriesThatAGroupMayLackUntilTheNextRecovery) {
  constexpr GroupId group(1);
  Tables tables;
  tables.level = recovery_marks_level;
  EXPECT_EQ(may_lack_through(Snapshot(tables), group), EntryIndex());
  for (const EntryIndex applied : {EntryIndex(40), EntryIndex(7)}) {
    EXPECT_FALSE(mark_recovery(Snapshot(tables), group, applied));
    tables.layout.former_ids.push_back(applied.value);
    EXPECT_EQ(may_lack_through(Snapshot(tables), group), every_entry);
    const auto mark = mark_recovery(Snapshot(tables), group, applied);
    ASSERT_TRUE(mark);
    tables.parameters.put({mark->vhost, mark->component, mark->name, mark->value});
    EXPECT_EQ(may_lack_through(Snapshot(tables), group), applied);
    EXPECT_EQ(may_lack_through(Snapshot(tables), GroupId(2)), every_entry);
  }
}

TEST(RecoveryMarks, AreNotWrittenBelowTheirLevel) {
  Tables tables;
  tables.layout.former_ids = {1};
  EXPECT_FALSE(mark_recovery(Snapshot(tables), GroupId(1), EntryIndex(40)));
}

}  // namespace
}  // namespace warren::catalog
