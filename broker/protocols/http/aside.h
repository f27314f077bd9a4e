// Work that would hold up the clients of the server's reactor, as an awaitable.
#pragma once

#include <type_traits>
#include <utility>

#include "broker/protocols/http/collect.h"
#include "broker/protocols/http/definitions.h"

namespace warren::http {

// `work` runs on another thread while the caller is suspended, so it may use the caller's locals.
template <typename Work, typename Value = std::invoke_result_t<Work>>
boost::asio::awaitable<Value> aside(Definitions& definitions, Work work) {
  return await_value<Value>([&definitions, work = std::move(work)](auto done) mutable {
    definitions.run_aside(
        [work = std::move(work), done = std::move(done)]() mutable { done(work()); });
  });
}

}  // namespace warren::http
