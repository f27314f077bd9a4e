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

LoginLimiter::Admission LoginLimiter::admit(const Attempt& attempt, BootTime now) {
  std::vector<Guess>& guesses = guesses_.find_or_add(attempt.source);
  std::erase_if(guesses, [&](const Guess& old) { return now - old.checked_at >= limit_.window; });
  const auto guess = std::ranges::find(guesses, attempt.password, &Guess::password);
  if (guess == guesses.end()) {
    if (guesses.size() >= limit_.failures)
      return std::ranges::any_of(guesses, &Guess::is_pending) ? Admission::wait : Admission::refuse;
    guesses.push_back({attempt.password, now});
    return Admission::check;
  }
  const BootTime pause = BootTime(limit_.window) / static_cast<std::int64_t>(limit_.failures);
  if (guess->failures >= limit_.failures && now - guess->checked_at < pause)
    return Admission::refuse;
  guess->checked_at = now;
  return Admission::check;
}

void LoginLimiter::record(const Attempt& attempt, Outcome outcome, BootTime now) {
  std::vector<Guess>& guesses = guesses_.find_or_add(attempt.source);
  auto guess = std::ranges::find(guesses, attempt.password, &Guess::password);
  if (guess == guesses.end()) guess = guesses.insert(guess, {attempt.password, now});
  if (outcome == Outcome::accepted || (outcome == Outcome::unchecked && guess->is_pending)) {
    guesses.erase(guess);
  } else {
    guess->is_pending = false;
    if (outcome == Outcome::rejected) ++guess->failures;
  }
  if (guesses.empty()) guesses_.erase(attempt.source);
}

}  // namespace warren::auth_backends
