#include "broker/shovel/window.h"

#include <utility>

namespace warren::shovel {

void Window::add(Message message, std::uint64_t sequence) {
  octets_ += message.body.size();
  ++unanswered_;
  flights_.push_back({std::move(message), sequence});
}

void Window::confirm(std::uint64_t sequence, bool multiple, bool taken) {
  for (std::size_t at = safe_; at < flights_.size(); ++at) {
    Flight& flight = flights_[at];
    const bool meant = flight.sequence == sequence || (multiple && flight.sequence < sequence);
    if (!meant || flight.state != State::unanswered) continue;
    --unanswered_;
    flight.state = taken ? State::taken : State::refused;
    if (taken)
      octets_ -= std::exchange(flight.message.body, {}).size();
    else
      ++refused_;
    if (!multiple) break;
  }
  while (safe_ < flights_.size() && flights_[safe_].state == State::taken)
    ++safe_;
}

void Window::repeat(const std::function<std::uint64_t(const Message&)>& publish) {
  for (Flight& flight : flights_) {
    if (flight.state != State::refused) continue;
    flight.sequence = publish(flight.message);
    flight.state = State::unanswered;
  }
  unanswered_ += std::exchange(refused_, 0);
}

Message Window::release(std::size_t count) {
  CHECK(count > 0 && count <= safe_, "{} of {} confirmed messages", count, safe_);
  Message last = std::move(flights_[count - 1].message);
  flights_.erase(flights_.begin(), flights_.begin() + static_cast<std::ptrdiff_t>(count));
  safe_ -= count;
  return last;
}

std::vector<std::uint64_t> Window::overtakers() const {
  std::vector<std::uint64_t> tags;
  for (std::size_t at = safe_; at < flights_.size(); ++at)
    if (flights_[at].state == State::taken) tags.push_back(flights_[at].message.tag);
  return tags;
}

}  // namespace warren::shovel
