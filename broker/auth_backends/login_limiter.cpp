#include "broker/auth_backends/login_limiter.h"

#include <algorithm>
#include <string>

#include "broker/config/values.h"

namespace warren::auth_backends {

LoginLimiter::Attempt LoginLimiter::attempt_of(std::string_view user, std::string_view address,
                                               std::string_view password) {
  // Directories ignore case and extra spaces, so all such spellings share one allowance. A success
  // clears only its own spelling, because other back ends see different users in them.
  std::string folded = config::lower(user);
  std::erase(folded, ' ');
  return {fingerprint_of({folded, address}), fingerprint_of({user, password})};
}

bool LoginLimiter::admit(const Attempt& attempt, BootTime now) {
  std::vector<Guess>& guesses = guesses_.find_or_add(attempt.source);
  std::erase_if(guesses, [&](const Guess& old) { return now - old.checked_at >= limit_.window; });
  const auto guess = std::ranges::find(guesses, attempt.password, &Guess::password);
  if (guess == guesses.end()) {
    if (guesses.size() >= limit_.failures) return false;
    guesses.push_back({attempt.password, now});
    return true;
  }
  const BootTime pause = BootTime(limit_.window) / static_cast<std::int64_t>(limit_.failures);
  if (guess->failures >= limit_.failures && now - guess->checked_at < pause) return false;
  guess->checked_at = now;
  return true;
}

void LoginLimiter::record(const Attempt& attempt, bool succeeded) {
  std::vector<Guess>* guesses = guesses_.find(attempt.source);
  if (guesses == nullptr) return;
  const auto guess = std::ranges::find(*guesses, attempt.password, &Guess::password);
  if (guess == guesses->end()) return;
  if (succeeded)
    guesses->erase(guess);
  else
    ++guess->failures;
  if (guesses->empty()) guesses_.erase(attempt.source);
}

}  // namespace warren::auth_backends
