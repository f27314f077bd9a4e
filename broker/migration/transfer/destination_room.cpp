#include "broker/migration/transfer/destination_room.h"

#include <algorithm>
#include <optional>

namespace warren::migration {

namespace {

std::optional<std::uint64_t> average_ready_bytes(const json::value& queue) {
  const std::uint64_t messages = count_at(queue, "messages_ready").value_or(0);
  if (messages == 0) return std::nullopt;
  return std::max<std::uint64_t>(count_at(queue, "message_bytes_ready").value_or(0) / messages, 1);
}

}  // namespace

const json::value& DestinationRoom::ask(const std::string& path) {
  if (const auto now = std::chrono::steady_clock::now(); now > valid_until_) {
    answers_.clear();
    valid_until_ = now + std::chrono::seconds(1);
  }
  const auto [answer, is_new] = answers_.try_emplace(path);
  if (is_new) answer->second = destination_.request("GET", path).value_or(Api::Response()).body;
  return answer->second;
}

bool DestinationRoom::has_alarm() {
  return std::ranges::any_of(items_of(member(ask("health/checks/alarms"), "alarms")),
                             [](const json::value& alarm) {
                               const std::string resource = text_at(alarm, "resource");
                               return resource == "memory" || resource == "disk";
                             });
}

bool DestinationRoom::is_storage_full(const std::string& vhost) {
  return std::ranges::any_of(items_of(ask("warren/storage-limits/" + escaped(vhost))),
                             [](const json::value& row) { return flag_at(row, "full"); });
}

std::uint64_t DestinationRoom::free_places(const Queue& queue, std::uint64_t ready) const {
  const Capacity& capacity = *queue.capacity;
  std::uint64_t places = capacity.messages - std::min(capacity.messages, ready);
  if (places > 0 && capacity.bytes != UINT64_MAX) {
    const std::string path = fmt::format("queues/{}/{}", escaped(queue.vhost), escaped(queue.name));
    const json::value there = destination_.get(path).value_or(nullptr);
    const std::uint64_t used = count_at(there, "message_bytes_ready").value_or(0);
    const std::uint64_t size = average_ready_bytes(source_.get(path).value_or(nullptr))
                                   .value_or(average_ready_bytes(there).value_or(1));
    places = std::min(places, (capacity.bytes - std::min(capacity.bytes, used)) / size);
  }
  return ready == 0 ? std::max<std::uint64_t>(places, 1) : places;
}

}  // namespace warren::migration
