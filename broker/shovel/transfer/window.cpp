#include "broker/shovel/transfer/window.h"

#include <algorithm>
#include <utility>

namespace warren::shovel {

void Window::add(Message message, std::uint64_t sequence) {
  bytes_ += message.body.size();
  ++unconfirmed_;
  entries_.push_back({std::move(message), sequence});
}

void Window::skip(std::uint64_t tag) {
  entries_.push_back({{.tag = tag}, 0, State::skipped});
  advance();
}

// The unconfirmed messages are in the order of their sequence numbers, because refused ones are
// republished only while none is unconfirmed.
void Window::confirm(std::uint64_t sequence, bool multiple, bool accepted, std::uint64_t first,
                     const std::shared_ptr<const std::string>& retry_token) {
  for (auto at = entries_.begin() + static_cast<std::ptrdiff_t>(ackable_); at != entries_.end();
       ++at) {
    Entry& entry = *at;
    if (entry.state != State::unconfirmed) continue;
    if (entry.sequence > sequence) break;
    if (entry.sequence < (multiple ? std::min(first, sequence) : sequence)) continue;
    --unconfirmed_;
    entry.state = accepted ? State::accepted : State::refused;
    if (accepted) {
      bytes_ -= entry.message.body.size();
      const Message whole = std::move(entry.message);
      entry.message = {.tag = whole.tag, .offset = whole.offset};
    } else {
      ++refused_;
      if (retry_token) entry.message.retry_token = retry_token;
    }
    if (!multiple) break;
  }
  advance();
}

void Window::advance() {
  for (; ackable_ < entries_.size(); ++ackable_)
    if (const State state = entries_[ackable_].state;
        state != State::accepted && state != State::skipped)
      return;
}

std::size_t Window::published_among(std::size_t count) const {
  return static_cast<std::size_t>(
      std::count_if(entries_.begin(), entries_.begin() + static_cast<std::ptrdiff_t>(count),
                    [](const Entry& entry) { return entry.state != State::skipped; }));
}

void Window::republish(const std::function<std::optional<std::uint64_t>(const Message&)>& publish) {
  for (Entry& entry : entries_) {
    if (entry.state != State::refused) continue;
    const std::optional<std::uint64_t> sequence = publish(entry.message);
    if (!sequence) return;
    entry.sequence = *sequence;
    entry.state = State::unconfirmed;
    --refused_;
    ++unconfirmed_;
  }
}

void Window::refuse_unconfirmed() {
  for (Entry& entry : entries_)
    if (entry.state == State::unconfirmed) entry.state = State::refused;
  refused_ += std::exchange(unconfirmed_, 0);
}

void Window::give_up_refused(const std::function<void(const Message&)>& visit) {
  for (Entry& entry : entries_)
    if (entry.state == State::refused) {
      bytes_ -= entry.message.body.size();
      visit(std::exchange(entry.message, {.tag = entry.message.tag}));
    }
}

void Window::for_each_body(const std::function<void(Body&)>& visit) {
  for (Entry& entry : entries_)
    visit(entry.message.body);
}

void Window::for_each_accepted(const std::function<void(std::uint64_t)>& visit) const {
  for (const Entry& entry : entries_)
    if (entry.state == State::accepted) visit(entry.message.tag);
}

Message Window::release(std::size_t count) {
  CHECK(count > 0 && count <= ackable_, "{} of {} confirmed messages", count, ackable_);
  Message last = std::move(entries_[count - 1].message);
  entries_.erase(entries_.begin(), entries_.begin() + static_cast<std::ptrdiff_t>(count));
  ackable_ -= count;
  return last;
}

std::vector<std::uint64_t> Window::accepted_out_of_order() const {
  std::vector<std::uint64_t> tags;
  for (std::size_t at = ackable_; at < entries_.size(); ++at)
    if (entries_[at].state == State::accepted) tags.push_back(entries_[at].message.tag);
  return tags;
}

}  // namespace warren::shovel
