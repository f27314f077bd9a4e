// Call: the handle of one request, through which its handler answers it once, now or later. Copies
// share the request, whose bytes live as long as any copy. Use it on the connection's reactor; a
// copy may be destroyed anywhere. If all copies are dropped without an answer, the connection is
// closed with an error.
#pragma once

#include <memory>
#include <optional>
#include <string_view>
#include <utility>

#include "broker/protocols/kafka/codec/frame.h"
#include "broker/protocols/kafka/connection_context.h"
#include "broker/service/memory/memory_budget.h"

namespace warren::kafka {

// The part of a call that does not depend on its request's type. The connection shares it.
struct CallState {
  CallState(ConnectionContext& connection, RequestFrame request);

  void answer(ResponseFrame encoded);
  void release_bytes();

  ConnectionContext* context;  // null once it is answered, or the connection has gone
  RequestFrame frame;
  service::Charge memory;                 // of the request
  std::optional<ResponseFrame> response;  // an empty one is not sent
};

template <typename Request>
class Call {
 public:
  using Response = typename Request::Response;
  struct State : CallState {
    using CallState::CallState;
    Request request;
  };

  explicit Call(std::shared_ptr<State> state) : state_(std::move(state)) {}

  // The handler may change it, or move from it.
  Request& request() const { return state_->request; }
  Version version() const { return state_->frame.version; }
  std::string_view client_id() const { return state_->frame.client_id; }
  // The request's part of service::Pool::requests.
  std::size_t memory_bytes() const { return state_->memory.bytes(); }

  // Frees the request's memory before a long wait, and keeps only `rest`. The client id becomes
  // empty. REQUIRES: `rest` is small, and has no view or slice of the request.
  void reduce_request(Request rest) const {
    state_->request = std::move(rest);
    state_->release_bytes();
  }

  // False once it is answered, or the connection has gone. Answers are then ignored.
  bool is_open() const { return state_->context != nullptr; }
  // REQUIRES: is_open().
  ConnectionContext& context() const {
    CHECK(is_open(), "{} has ended", Request::api.name);
    return *state_->context;
  }
  // Wraps a callback, so that it runs only while the call is open. The result keeps the call alive.
  template <typename Callback>
  auto guard(Callback callback) const {
    return [state = state_, callback = std::move(callback)](auto&&... values) mutable {
      if (state->context != nullptr) callback(std::forward<decltype(values)>(values)...);
    };
  }

  // Encodes the response at once. Nothing is destroyed, and no request starts, during this call.
  void answer(const Response& response) const {
    if (is_open())
      state_->answer(
          encode_response(Request::api, version(), state_->frame.correlation_id, response));
  }
  // For a Produce with acks=0.
  void finish_without_response() const {
    if (is_open()) state_->answer({});
  }

 private:
  std::shared_ptr<State> state_;
};

}  // namespace warren::kafka
