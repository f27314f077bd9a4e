#include "broker/migration/kafka/copied_rows.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "broker/queue/backup/backup_records.h"

namespace warren::migration {

Outcome<CopiedRows::Row> CopiedRows::next() {
  if (rows_.at_end()) {
    auto response = plan_.destination.exchange(
        "GET",
        fmt::format("warren/backup/streams/{}/{}/rows?from={}", escaped(plan_.vhost),
                    escaped(partition_.stream), next_),
        "");
    if (!response) return std::unexpected(response.error());
    page_ = std::move(response->bytes);
    rows_ = ByteReader(page_);
    const std::uint64_t end = rows_.varint();
    if (rows_.at_end() && end < partition_.copied)
      return fault("a replica at the destination is behind");
    if (rows_.at_end()) next_ = end;
    return Row();
  }
  const auto row = queue::IndexRecord::decode(rows_);
  const auto content = queue::decode_saved_content(rows_.string());
  if (!row || !content) return fault("the destination has sent a malformed row");
  next_ = std::max(next_, row->number + row->records);
  return row->number < partition_.copied ? Row{row->number, content->body} : Row();
}

}  // namespace warren::migration
