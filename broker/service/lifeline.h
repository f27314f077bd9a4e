// Lifeline: makes callbacks that do nothing once their owner has gone, or has cut the line. A field
// of that owner; its reactor.
#pragma once

#include <memory>
#include <utility>

namespace warren::service {

class Lifeline {
 public:
  Lifeline() = default;
  Lifeline(const Lifeline&) = delete;
  Lifeline& operator=(const Lifeline&) = delete;

  template <typename Call>
  auto guard(Call call) const {
    return [alive = std::weak_ptr(alive_), call = std::move(call)](auto&&... arguments) mutable {
      if (!alive.expired()) call(std::forward<decltype(arguments)>(arguments)...);
    };
  }
  void cut() { alive_.reset(); }
  bool is_cut() const { return alive_ == nullptr; }

 private:
  std::shared_ptr<bool> alive_ = std::make_shared<bool>();
};

}  // namespace warren::service
