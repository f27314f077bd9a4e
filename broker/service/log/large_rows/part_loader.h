// PartLoader: fetches all parts of one large body, once Pool::fetches admits it. They stay charged
// to that pool until the loader is destroyed, which also cancels it. Lives on the log's reactor.
#pragma once

#include <memory>
#include <optional>
#include <vector>

#include "broker/base/bytes.h"
#include "broker/service/callback_guard.h"
#include "broker/service/log/log.h"
#include "broker/service/memory/memory_waiters.h"

namespace warren::service {

class PartLoader {
 public:
  // Unset if the row was removed or replaced meanwhile.
  using Parts = std::optional<std::vector<Bytes>>;

  // `done` may destroy the loader. Errors: those of Log::read_part(). REQUIRES: there are places.
  PartLoader(Log& log, MemoryWaiters& waiters, std::shared_ptr<MemoryBudget> memory, GroupId group,
             std::vector<queue::BodyPart> places, Done<Parts> done);

 private:
  void begin();
  void fetch_next();
  void on_part(const Result<std::optional<queue::Content>>& part);

  Log& log_;
  const GroupId group_;
  const std::vector<queue::BodyPart> places_;
  Done<Parts> done_;
  std::vector<Bytes> parts_;
  Charge memory_;
  CallbackGuard guard_;
};

}  // namespace warren::service
