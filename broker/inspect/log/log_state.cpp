#include "broker/inspect/log/log_state.h"

#include <algorithm>
#include <cstddef>
#include <set>
#include <string_view>
#include <utility>

namespace warren::inspect {

std::uint64_t LogState::lag_from(std::uint64_t next) const {
  return end - std::min(end, std::max(next, first));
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
  for (const LogReader& reader : readers)
    if (!reader.offset_name.empty()) names.emplace(!reader.is_subscription(), reader.offset_name);
  std::vector<bool> connected;
  connected.reserve(offsets.size());
  for (const LogOffset& offset : offsets)
    connected.push_back(names.contains({offset.is_tracked, offset.name}));
  return connected;
}

std::optional<LogLag> LogState::worst_lag() const {
  LogLag worst{vhost, queue};
  const auto consider = [&](std::uint64_t lag, const std::string& name, const LogReader* reader) {
    if (is_behind(lag)) ++worst.behind;
    if (lag <= worst.records) return;
    worst.records = lag;
    worst.name = name;
    worst.client = reader != nullptr ? reader->client : "";
    worst.connection = reader != nullptr ? reader->connection : "";
  };
  for (const LogReader& reader : readers)
    consider(lag_of(reader.position).records.value_or(0),
             reader.offset_name.empty() ? reader.tag : reader.offset_name, &reader);
  const std::vector<bool> connected = connected_offsets();
  for (std::size_t i = 0; i < offsets.size(); ++i)
    if (!connected[i]) consider(lag_from(offsets[i].next()), offsets[i].name, nullptr);
  if (worst.records == 0) return std::nullopt;
  return worst;
}

}  // namespace warren::inspect
