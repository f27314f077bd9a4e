// Places: how many connections the HTTP API has at a time. When all are taken, the next one gets
// the place of the one that has asked nothing for longest, so that idle ones never shut out a probe
// or an operator. Owned by the server; pure: its reactor.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <utility>

namespace warren::http {

class Places {
 public:
  using Number = std::uint64_t;

  explicit Places(std::size_t most) : most_(most) {}

  // `close` ends the connection whose place another one gets. Nothing: all are being answered.
  std::optional<Number> take(std::function<void()> close) {
    if (taken_.size() >= most_ && !free_one()) return std::nullopt;
    const Number number = ++last_;
    taken_.emplace(number, Place{std::move(close), number});
    return number;
  }
  void leave(Number number) { taken_.erase(number); }

  // Its request has come: it keeps its place until it is answered().
  void asked(Number number) { set_idle_since(number, 0); }
  void answered(Number number) { set_idle_since(number, ++last_); }

 private:
  struct Place {
    std::function<void()> close;
    std::uint64_t idle_since = 0;  // counts what happens; 0: it is being answered
  };

  void set_idle_since(Number number, std::uint64_t since) {
    if (auto at = taken_.find(number); at != taken_.end()) at->second.idle_since = since;
  }
  bool free_one() {
    auto longest = taken_.end();
    for (auto at = taken_.begin(); at != taken_.end(); ++at)
      if (at->second.idle_since > 0 &&
          (longest == taken_.end() || at->second.idle_since < longest->second.idle_since))
        longest = at;
    if (longest == taken_.end()) return false;
    const auto close = std::move(longest->second.close);
    taken_.erase(longest);
    close();
    return true;
  }

  const std::size_t most_;
  std::uint64_t last_ = 0;
  std::map<Number, Place> taken_;
};

}  // namespace warren::http
