#include "broker/queue_group/reads/pace_credits.h"

#include <algorithm>
#include <cstdint>
#include <iterator>

namespace warren::queue_group {

namespace {
// A stream grows in bursts of a few entries, which the following pages use up.
constexpr std::uint64_t max_reader_credit_bytes = 4u << 20;
}  // namespace

std::size_t PaceCredits::exempt_bytes(const Page& page, BootTime until) {
  Reader reader{page.stream_end};
  if (const auto after = readers_.lower_bound({page.stream, page.first});
      after != readers_.begin() && std::prev(after)->first.first == page.stream)
    reader = readers_.extract(std::prev(after)).mapped();
  // The new records are assumed to be as large as those of the page.
  const std::uint64_t grown =
      page.stream_end.value - std::min(page.stream_end, reader.stream_end).value;
  const std::uint64_t grown_bytes = std::min(grown, max_reader_credit_bytes) * page.bytes /
                                    std::max<std::uint64_t>(page.next.value - page.first.value, 1);
  const std::size_t credit = std::min(reader.credit_bytes + grown_bytes, max_reader_credit_bytes);
  const std::size_t exempt = std::min(credit, page.bytes);
  readers_.emplace(std::pair(page.stream, page.first),
                   Reader{page.stream_end, credit - exempt, until});
  return exempt;
}

void PaceCredits::forget_idle(BootTime now) {
  std::erase_if(readers_, [now](const auto& reader) { return now > reader.second.until; });
}

}  // namespace warren::queue_group
