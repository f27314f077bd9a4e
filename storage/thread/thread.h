// Thread: a thread whose start may fail, for those that a running node starts on demand. At a limit
// of processes or memory, std::thread throws, which would end the node. One owner at a time.
#pragma once

#include <pthread.h>

#include <functional>
#include <memory>
#include <optional>
#include <tuple>
#include <utility>

namespace warren::storage {

class Thread {
 public:
  using Body = std::move_only_function<void()>;

  // The result is empty if the system refuses another thread.
  [[nodiscard]] static Thread start(Body body) {
    auto owned = std::make_unique<Body>(std::move(body));
    const auto enter = [](void* argument) noexcept -> void* {
      (*std::unique_ptr<Body>(static_cast<Body*>(argument)))();
      return nullptr;
    };
    Thread thread;
    if (pthread_t id{}; pthread_create(&id, nullptr, enter, owned.get()) == 0) {
      thread.id_ = id;
      std::ignore = owned.release();
    }
    return thread;
  }
  // Returns false if the system refuses another thread.
  [[nodiscard]] static bool start_detached(Body body) {
    Thread thread = start(std::move(body));
    const auto id = std::exchange(thread.id_, std::nullopt);
    if (id) pthread_detach(*id);
    return id.has_value();
  }

  Thread() = default;
  Thread(Thread&& other) noexcept : id_(std::exchange(other.id_, std::nullopt)) {}
  Thread& operator=(Thread&& other) noexcept {
    join();
    id_ = std::exchange(other.id_, std::nullopt);
    return *this;
  }
  ~Thread() { join(); }

  explicit operator bool() const { return id_.has_value(); }
  bool is_current() const { return id_ && pthread_equal(*id_, pthread_self()) != 0; }
  // Waits for the thread, if there is one, and leaves this object empty.
  void join() {
    if (id_) pthread_join(*id_, nullptr);
    id_.reset();
  }

 private:
  std::optional<pthread_t> id_;
};

}  // namespace warren::storage
