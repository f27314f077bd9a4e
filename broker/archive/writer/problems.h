// Problems: what keeps each part of the coordinator's work from succeeding. One that has passed
// within a few seconds is never shown. Pure.
#pragma once

#include <map>
#include <string>

#include "broker/base/clock.h"
#include "broker/base/result.h"

namespace warren::archive {

class Problems {
 public:
  void note(const std::string& work, const Result<void>& result, BootTime now) {
    if (result) {
      open_.erase(work);
      return;
    }
    open_.try_emplace(work, now).first->second.text = result.error().text;
  }

  // The oldest one, which has usually caused the others.
  std::string shown(BootTime now) const {
    constexpr Milliseconds patience{3000};
    const Problem* oldest = nullptr;
    for (const auto& [work, problem] : open_)
      if (oldest == nullptr || problem.since < oldest->since) oldest = &problem;
    return oldest != nullptr && now - oldest->since >= patience ? oldest->text : "";
  }

 private:
  struct Problem {
    BootTime since;
    std::string text{};
  };
  std::map<std::string, Problem> open_;
};

}  // namespace warren::archive
