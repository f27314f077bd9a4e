// LastMoment: waits until the archive has everything that is confirmed now, and asks the
// coordinator not to wait for its interval. Lives on the catalog's reactor.
#pragma once

#include <cstdint>
#include <functional>
#include <optional>

#include "broker/archive/archiver.h"
#include "broker/archive/writer/inbox.h"
#include "broker/archive/writer/queries.h"
#include "broker/runtime/timer.h"

namespace warren::archive {

class LastMoment {
 public:
  enum class Outcome : std::uint8_t {
    archived,
    lacks_objects,  // the moment is written, but can be restored only if objects are put back
    not_archived,   // within the time limit
  };
  // A failure is logged. `done` may destroy this object.
  using Ended = std::function<void(Outcome)>;
  LastMoment(const Surroundings& around, Milliseconds time_limit, Ended done);

 private:
  void ask();
  void on_reply(const std::optional<proto::HurryReply>& reply);

  const Surroundings& around_;
  const Ended done_;
  std::uint64_t wanted_ = 0;  // by the catalog's time
  Inbox inbox_;
  runtime::Timer retry_, deadline_;
};

}  // namespace warren::archive
