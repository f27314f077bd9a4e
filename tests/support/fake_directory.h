// FakeDirectory: a back end whose users are not in the catalog, and which answers only when the
// test lets it. The password is "external". Names and keys that contain "forbidden" are denied. Any
// thread.
#pragma once

#include <fmt/format.h>

#include <atomic>
#include <condition_variable>
#include <deque>
#include <functional>
#include <memory>
#include <mutex>
#include <string>
#include <utility>
#include <vector>

#include "broker/auth/backend.h"

namespace warren::tests {

class FakeDirectory final : public auth::Backend,
                            public auth::Authorizer,
                            public std::enable_shared_from_this<FakeDirectory> {
 public:
  void authenticate(const auth::Credentials& credentials, const net::ConnectionInfo&,
                    auth::LoginCallback done) override {
    if (credentials.password != "external") return done(fail(ReplyCode::access_refused, ""));
    const auth::Identity user{credentials.user, {"management"}, shared_from_this(), expires_at_ms};
    receive("login " + user.name, [user, done] { done(user); });
  }
  std::optional<bool> check_now(const auth::AccessRequest&) override { return std::nullopt; }
  void check(const auth::AccessRequest& request,
             std::function<void(auth::Decision)> done) override {
    std::string text(request.resource == auth::Resource::vhost ? request.vhost : request.name);
    if (request.resource == auth::Resource::topic) text += fmt::format(" {}", request.routing_key);
    for (const std::string& key : request.extra_routing_keys)
      text += " " + key;
    receive(text,
            [allowed = !text.contains("forbidden"), done] { done(auth::decision_of(allowed)); });
  }

  // Waits for the oldest unanswered request, answers it, and returns its description.
  std::string answer() {
    std::unique_lock lock(mutex_);
    arrived_.wait(lock, [this] { return !pending_.empty(); });
    const auto [text, reply] = std::move(pending_.front());
    pending_.pop_front();
    lock.unlock();
    reply();
    return text;
  }
  void await_request() {
    std::unique_lock lock(mutex_);
    arrived_.wait(lock, [this] { return !pending_.empty(); });
  }

  std::atomic<bool> answers_at_once{false};
  std::atomic<int> requests{0};
  std::optional<std::uint64_t> expires_at_ms;

 private:
  void receive(std::string text, std::function<void()> reply) {
    ++requests;
    if (answers_at_once) return reply();
    const std::lock_guard lock(mutex_);
    pending_.emplace_back(std::move(text), std::move(reply));
    arrived_.notify_all();
  }

  std::mutex mutex_;
  std::condition_variable arrived_;
  std::deque<std::pair<std::string, std::function<void()>>> pending_;
};

}  // namespace warren::tests
