// Calls that end in a Done, as awaitables on the caller's reactor.
#pragma once

#include <memory>
#include <utility>

#include "broker/base/done.h"
#include "broker/protocols/http/collect.h"
#include "broker/protocols/http/definitions.h"

namespace warren::http {

// `ask` gets a Done<Value>.
template <typename Value>
boost::asio::awaitable<Result<Value>> await_done(auto ask) {
  return await_value<Result<Value>>([ask = std::move(ask)](auto done) {
    ask([once = std::make_shared<decltype(done)>(std::move(done))](Result<Value> result) {
      (*once)(std::move(result));
    });
  });
}

boost::asio::awaitable<Response> answer_when_done(auto ask) {
  const Result<void> done = co_await await_done<void>(std::move(ask));
  co_return done ? Response{204, nullptr} : refusal(done.error());
}

}  // namespace warren::http
