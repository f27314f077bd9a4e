// Adapts callback-based calls to awaitables. Each resumes the caller on its own reactor, whichever
// thread runs the callback.
#pragma once

#include <boost/asio/awaitable.hpp>
#include <functional>
#include <memory>
#include <optional>
#include <type_traits>
#include <utility>
#include <vector>

#include "broker/base/result.h"
#include "broker/inspect/inspector.h"

namespace warren::http {

// Resumes a suspended coroutine, and owns its frame until then.
using Resume = std::move_only_function<void()>;

// It is not a template, because each instance of Asio's operations is slow to compile.
boost::asio::awaitable<void> await_resume_call(std::move_only_function<void(Resume)> start);

// `start` receives a move-only callback, which may be called once from any thread.
template <typename Value, typename Start>
boost::asio::awaitable<Value> await_value(Start start) {
  std::optional<Value> result;
  co_await await_resume_call([&](Resume resume) {
    start([&result, resume = std::move(resume)](Value value) mutable {
      result.emplace(std::move(value));
      resume();
    });
  });
  co_return *std::move(result);
}

// Wraps a move-only callback so that a std::function can hold it.
template <typename Callback>
auto copyable(Callback callback) {
  return [shared = std::make_shared<Callback>(std::move(callback))](auto value) {
    (*shared)(std::move(value));
  };
}

// `start` receives a Done<Value>.
template <typename Value>
boost::asio::awaitable<Result<Value>> await_done(auto start) {
  return await_value<Result<Value>>(
      [start = std::move(start)](auto done) mutable { start(copyable(std::move(done))); });
}

// Awaits a step that may depend on an authentication back end. Meanwhile a full server may close
// the request's connection for a new one, so that a back end which hangs cannot shut out the
// probes. `set_evictable` is the request's.
template <typename Value>
boost::asio::awaitable<Value> evictable(std::function<void(bool)> set_evictable,
                                        boost::asio::awaitable<Value> step) {
  if (set_evictable) set_evictable(true);
  Value value = co_await std::move(step);
  if (set_evictable) set_evictable(false);
  co_return value;
}

// Runs `work` on a background thread, so that it does not delay the reactor's clients. The caller
// is suspended meanwhile, so `work` may use its locals. `threads` is the Context or the Inspector.
template <typename Work, typename Value = std::invoke_result_t<Work>>
boost::asio::awaitable<Value> aside(auto& threads, Work work) {
  return await_value<Value>([&threads, work = std::move(work)](auto done) mutable {
    threads.run_aside([work = std::move(work), done = std::move(done)]() mutable { done(work()); });
  });
}

// REQUIRES: `inspector` outlives the coroutine.
template <typename Row>
boost::asio::awaitable<std::vector<Row>> collect(inspect::Inspector& inspector,
                                                 inspect::Scope scope) {
  return await_value<std::vector<Row>>([&inspector, scope = std::move(scope)](auto done) {
    inspector.collect(scope, inspect::Done<Row>(std::move(done)));
  });
}

inline boost::asio::awaitable<inspect::Status> collect_status(inspect::Inspector& inspector) {
  return await_value<inspect::Status>(
      [&inspector](auto done) { inspector.status(std::move(done)); });
}

}  // namespace warren::http
