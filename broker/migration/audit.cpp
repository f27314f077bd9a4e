#include "broker/migration/audit.h"

#include <algorithm>

namespace warren::migration {

std::uint64_t undelivered_offsets(std::uint64_t length, std::optional<std::uint64_t> first,
                                  const StreamPosition& position) {
  if (!first) return length;
  const std::uint64_t span = position.next - std::min(position.next, *first);
  const std::uint64_t at_the_ends = length - std::min(length, span);
  return at_the_ends + (position.gap_end > *first ? position.gap_size : 0);
}

Outcome<> add_listed_messages(const Api& source, const std::string& vhost,
                              std::vector<Queue>& queues) {
  const Outcome<json::value> rows = source.get(fmt::format(
      "queues/{}?columns=vhost,name,messages&disable_stats=true&enable_queue_totals=true",
      escaped(vhost)));
  if (!rows) return without_value(rows);
  auto named = by_name(*rows);
  for (Queue& queue : queues)
    queue.listed_messages = count_at(named[{vhost, queue.name}], "messages");
  return {};
}

}  // namespace warren::migration
