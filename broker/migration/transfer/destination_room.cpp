#include "broker/migration/transfer/destination_room.h"

#include <algorithm>
#include <optional>

namespace warren::migration {

namespace {

// The other queues' transfers wait meanwhile. Returns null after an error.
json::value get_quickly(const Api& api, const std::string& path) {
  constexpr std::chrono::seconds timeout{4};
  return api.send(api.account, {"GET", "/api/" + path, "", timeout}).value_or(Api::Response()).body;
}

std::optional<std::uint64_t> average_ready_bytes(const json::value& queue) {
  const std::uint64_t messages = count_at(queue, "messages_ready").value_or(0);
  if (messages == 0) return std::nullopt;
  const std::uint64_t bytes = count_at(queue, "message_bytes_ready").value_or(0);
  return std::max<std::uint64_t>((bytes + messages - 1) / messages, 1);
}

}  // namespace

const json::value& DestinationRoom::ask(const std::string& path) {
  using Clock = std::chrono::steady_clock;
  Answer& answer = answers_[path];
  if (const Clock::time_point start = Clock::now(); start > answer.valid_until) {
    answer.body = get_quickly(destination_, path);
    answer.valid_until = Clock::now() + std::chrono::seconds(1) + 2 * (Clock::now() - start);
  }
  return answer.body;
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

std::uint64_t DestinationRoom::free_places(const Queue& queue, std::uint64_t ready,
                                           std::uint64_t wanted) const {
  const Capacity& capacity = *queue.capacity;
  std::uint64_t places = capacity.messages - std::min(capacity.messages, ready);
  // The source has kept its messages within a limit that is no higher.
  if (capacity.drops_head && ready == 0) return std::max<std::uint64_t>(places, 1);
  if (places > 0 && capacity.bytes != UINT64_MAX) {
    const std::string path = fmt::format("queues/{}/{}", escaped(queue.vhost), escaped(queue.name));
    const json::value there = get_quickly(destination_, path);
    const std::uint64_t size = average_ready_bytes(get_quickly(source_, path))
                                   .value_or(average_ready_bytes(there).value_or(1));
    const std::uint64_t used = count_at(there, "messages_ready") == ready
                                   ? count_at(there, "message_bytes_ready").value_or(ready * size)
                                   : ready * average_ready_bytes(there).value_or(size);
    const std::uint64_t fitting = (capacity.bytes - std::min(capacity.bytes, used)) / size;
    // The first messages may be larger than the average, and such a queue would not refuse them.
    places = capacity.drops_head && fitting < wanted ? 0 : std::min(places, fitting);
  }
  return ready == 0 ? std::max<std::uint64_t>(places, 1) : places;
}

}  // namespace warren::migration
