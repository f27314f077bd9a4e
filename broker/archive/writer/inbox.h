// Inbox: makes callbacks for any thread, which pass their value to the owner's reactor. They do
// nothing once the inbox is destroyed. A field of that owner.
#pragma once

#include <memory>
#include <utility>

#include "broker/runtime/scheduler.h"

namespace warren::archive {

class Inbox {
 public:
  explicit Inbox(runtime::Scheduler& reactor) : reactor_(reactor) {}
  Inbox(const Inbox&) = delete;
  Inbox& operator=(const Inbox&) = delete;

  runtime::Scheduler& reactor() const { return reactor_; }

  template <typename Call>
  auto to(Call call) const {
    return [&reactor = reactor_, alive = std::weak_ptr(alive_),
            call = std::move(call)](auto... values) {
      if (alive.expired()) return;
      reactor.post([alive, call, ... values = std::move(values)]() mutable {
        if (!alive.expired()) call(std::move(values)...);
      });
    };
  }

 private:
  runtime::Scheduler& reactor_;
  const std::shared_ptr<bool> alive_ = std::make_shared<bool>();
};

}  // namespace warren::archive
