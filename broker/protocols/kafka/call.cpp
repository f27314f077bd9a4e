#include "broker/protocols/kafka/call.h"

namespace warren::kafka {

CallState::CallState(ConnectionContext& connection, RequestFrame request)
    : context(&connection),
      frame(std::move(request)),
      memory(connection.node().memory(), service::Pool::requests) {}

void CallState::release_bytes() {
  frame.client_id = {};
  frame.rest = {};
  memory.set(0);
}

void CallState::answer(ResponseFrame encoded) {
  response = std::move(encoded);
  std::exchange(context, nullptr)->client.work_budget().touch();
}

}  // namespace warren::kafka
