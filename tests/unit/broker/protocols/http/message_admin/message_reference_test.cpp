#include "broker/protocols/http/message_admin/message_reference.h"

#include <gtest/gtest.h>

namespace warren::http {
namespace {

constexpr QueueLog some_log{0xab, QueueId(17), GroupId(3)};

TEST(MessageReference, IsReadAsItWasWritten) {
  MessageReference reference{some_log, {EntryIndex(256), Slot(0)}, Stamp()};
  EXPECT_EQ(to_text(reference), "000000ab-11-3-100-0");
  EXPECT_EQ(parse_message_reference(to_text(reference)), reference);
  reference.due = Stamp(255);
  EXPECT_EQ(to_text(reference), "000000ab-11-3-100-0@ff");
  EXPECT_EQ(parse_message_reference(to_text(reference)), reference);
}

TEST(MessageReference, RefusesAnythingElse) {
  for (const char* text :
       {"", "7", "000000ab-11-3-100", "000000ab-11-3-100-", "000000ab-11-3-100-0-ff",
        "000000ab-11-3-100-0@", "000000ab-11-3-100-100000000", "000000ab-11-3-10000000000000000-0",
        " 000000ab-11-3-100-0"})
    EXPECT_FALSE(parse_message_reference(text)) << text;
}

TEST(SearchCursor, IsReadAsItWasWritten) {
  const SearchCursor cursor{some_log,
                            {EntryIndex(9),
                             {queue::ScanPosition::Section::queued,
                              Stamp(8),
                              Ordinal(UINT64_MAX),
                              {EntryIndex(6), Slot(5)}}}};
  EXPECT_EQ(parse_search_cursor(to_text(cursor)), cursor);
  EXPECT_FALSE(parse_search_cursor("000000ab-11-3-9-3-8-7-6-5")) << "there is no such section";
  EXPECT_FALSE(parse_search_cursor("000000ab-11-3-100-0"));
}

}  // namespace
}  // namespace warren::http
