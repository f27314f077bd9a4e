#include "broker/inspect/log/log_state.h"

#include <algorithm>
#include <cstddef>
#include <set>
#include <string_view>
#include <utility>

namespace warren::inspect {

std::uint64_t LogState::lag_from(std::uint64_t next) const {
  const std::uint64_t last = committed().end;
  return last - std::min(last, std::max(next, first));
}

ConsumerLag LogState::lag_of(const LogPosition& position) const {
  ConsumerLag lag;
  if (position.next.value_or(0) > 0) lag.offset = position.next.value_or(0) - 1;
  if (!position.active)
    lag.records = 0;
  else if (position.next)
    lag.records = lag_from(*position.next);
  lag.is_behind = is_behind(lag.records.value_or(0));
  return lag;
}

std::vector<bool> LogState::connected_offsets() const {
  std::set<std::pair<bool, std::string_view>> names;
  for (const LogReader& reader : readers) {
    if (!reader.offset_name.empty()) names.emplace(!reader.is_subscription(), reader.offset_name);
    if (!reader.is_subscription()) names.emplace(true, "");
  }
  std::vector<bool> connected;
  connected.reserve(offsets.size());
  for (const LogOffset& offset : offsets)
    connected.push_back(names.contains({offset.is_tracked, offset.name}));
  return connected;
}

std::optional<LogLag> LogState::worst_lag() const {
  LogLag worst;
  std::uint64_t behind = 0;
  for (const LogReader& reader : readers) {
    const std::uint64_t lag = lag_of(reader.position).records.value_or(0);
    if (is_behind(lag)) ++behind;
    if (lag > worst.records)
      worst = {.records = lag,
               .name = reader.offset_name.empty() ? reader.tag : reader.offset_name,
               .client = reader.client,
               .connection = reader.connection};
  }
  const std::vector<bool> connected = connected_offsets();
  for (std::size_t i = 0; i < offsets.size(); ++i) {
    const std::uint64_t lag = connected[i] ? 0 : lag_from(offsets[i].next());
    if (is_behind(lag)) ++behind;
    if (lag > worst.records)
      worst = {.records = lag, .name = offsets[i].name, .is_tracked = offsets[i].is_tracked};
  }
  worst.vhost = vhost;
  worst.queue = queue;
  worst.behind = behind;
  if (worst.records == 0) return std::nullopt;
  return worst;
}

}  // namespace warren::inspect
