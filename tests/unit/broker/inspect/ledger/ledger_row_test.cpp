#include "broker/inspect/ledger/ledger_row.h"

#include <gtest/gtest.h>

#include <map>

#include "broker/inspect/listings.h"
#include "broker/inspect/row_codec.h"
#include "broker/queue/ledger/ledger.h"

namespace warren::inspect {
namespace {

std::map<std::string_view, std::uint64_t> counts_by_name(const std::vector<NamedCount>& counts) {
  std::map<std::string_view, std::uint64_t> named;
  for (const auto& [name, count] : counts)
    EXPECT_TRUE(named.emplace(name, count).second) << name;
  return named;
}

TEST(LedgerRow, EveryRemovalOfALivingQueueHasOneName) {
  const LedgerRow row{.removals = std::vector<std::uint64_t>(queue::removal_count, 1)};
  std::uint64_t sum = 0;
  for (const auto& [name, count] : counts_by_name(row.removed_by_reason()))
    sum += count;
  EXPECT_EQ(sum, queue::removal_count - 2) << "all but acknowledged and queue_deleted";
  EXPECT_EQ(counts_by_name(row.removed_by_reason()).at("dead_lettered"),
            counts_by_name(row.dead_lettered_by_cause()).size());
}

TEST(LedgerRow, ASumIsKnownOnlyIfAllItsPartsAre) {
  LedgerRow sum{.is_known = true, .received = 1, .incidents = {1}};
  sum += {.is_known = true, .received = 2, .incidents = {1, 0, 5}};
  EXPECT_TRUE(sum.is_known);
  EXPECT_EQ(sum.received, 3u);
  EXPECT_EQ(counts_by_name(sum.named_incidents()).at("refused"), 2u);
  EXPECT_EQ(counts_by_name(sum.named_incidents()).at("dead_letters_lost"), 5u);
  sum += LedgerRow();
  EXPECT_FALSE(sum.is_known);
}

TEST(LedgerRow, ItIsUnknownAfterThePositionalForm) {
  const std::vector<MoreOfQueue> rows{{.ledger = {.is_known = true}}};
  const auto travelled = [&](Form form) {
    return decode_rows<MoreOfQueue>(encode_rows(rows, form), form).at(0).ledger;
  };
  EXPECT_TRUE(travelled(Form::sized).is_known);
  EXPECT_FALSE(travelled(Form::full).is_known);
  EXPECT_EQ(encode_rows(rows, Form::full), '\1' + std::string(9, '\0')) << "as 0.5.0 reads it";
}

}  // namespace
}  // namespace warren::inspect
