// SavedSource: a source that delivers saved messages from memory. One thread.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <utility>
#include <vector>

#include "broker/migration/saved/saved_messages.h"
#include "broker/shovel/transfer_end.h"

namespace warren::migration {

class SavedSource final : public shovel::TransferEnd {
 public:
  SavedSource(std::shared_ptr<shovel::AsyncEvent> event, std::vector<Message> messages)
      : TransferEnd(std::move(event)) {
    for (Message& message : messages) {
      const std::uint64_t tag = left_.size() + 1;
      inbox_.messages.emplace_back(saved_form(message)).tag = tag;
      left_.emplace(tag, std::move(message));
    }
  }

  std::vector<Message> take_unacknowledged() {
    std::vector<Message> messages;
    for (auto& [tag, message] : std::exchange(left_, {}))
      messages.push_back(std::move(message));
    return messages;
  }

  boost::asio::awaitable<Outcome<>> reopen() override { co_return Outcome<>(); }
  void flush() override {}
  void for_each_body(const std::function<void(shovel::Body&)>&) override {}
  boost::asio::awaitable<Outcome<>> subscribe(shovel::Subscription) override { return reopen(); }
  bool cancel() override { return false; }
  void acknowledge_through(const Message& last, std::uint64_t) override {
    left_.erase(left_.begin(), left_.upper_bound(last.tag));
  }
  void acknowledge(std::uint64_t tag) override { left_.erase(tag); }
  bool resume() override { return false; }
  bool is_paused() override { return false; }
  bool is_drained() override { return true; }
  void discard_deliveries() override { inbox_.messages.clear(); }

  // It cannot be a destination.
  boost::asio::awaitable<Outcome<>> select_confirms() override {
    co_return fault("saved messages are not a destination");
  }
  std::uint64_t publish(const Message&, bool) override { return 0; }
  bool is_congested() const override { return true; }
  bool is_blocked() const override { return false; }
  bool is_blocked_on_memory() const override { return false; }

 private:
  amqp_client::BasicConnection& connection() override {
    CHECK(false, "saved messages have no connection");
    std::unreachable();
  }

  std::map<std::uint64_t, Message> left_;  // by tag
};

}  // namespace warren::migration
