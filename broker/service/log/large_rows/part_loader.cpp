#include "broker/service/log/large_rows/part_loader.h"

#include <utility>

namespace warren::service {

PartLoader::PartLoader(Log& log, MemoryWaiters& waiters, std::shared_ptr<MemoryBudget> memory,
                       GroupId group, std::vector<queue::BodyPart> places, Done<Parts> done)
    : log_(log),
      group_(group),
      places_(std::move(places)),
      done_(std::move(done)),
      memory_(std::move(memory), Pool::fetches) {
  if (waiters.admits(Pool::fetches))
    begin();
  else
    waiters.wait(Pool::fetches, guard_.guard([this] { begin(); }));
}

void PartLoader::begin() {
  for (const queue::BodyPart& place : places_)
    memory_.add(place.size);
  fetch_next();
}

void PartLoader::fetch_next() {
  log_.read_part(
      group_, places_[parts_.size()].at,
      guard_.guard([this](const Result<std::optional<queue::Content>>& part) { on_part(part); }));
}

void PartLoader::on_part(const Result<std::optional<queue::Content>>& part) {
  const auto finish = [this](Result<Parts> result) {
    std::exchange(done_, nullptr)(std::move(result));
  };
  if (!part) return finish(std::unexpected(part.error()));
  if (!*part || (*part)->body.size() != places_[parts_.size()].size) return finish(Parts());
  parts_.emplace_back((*part)->owner, (*part)->body);
  if (parts_.size() < places_.size()) return fetch_next();
  finish(Parts(std::move(parts_)));
}

}  // namespace warren::service
