#include "broker/protocols/kafka/connection/call_queue.h"

#include <utility>

#include "broker/service/stats/traffic.h"

namespace warren::kafka {

namespace {

bool is_large_produce(const CallState& call, std::size_t bytes) {
  return call.frame.key == produce_key && bytes >= service::uncharged_bytes;
}

}  // namespace

bool CallQueue::admits(std::int16_t key) const {
  if (empty()) return true;
  return key == produce_key && has_produce() &&
         calls_.size() < context_.settings.overlapping_requests &&
         bytes_ < context_.settings.overlapping_bytes;
}

void CallQueue::add(std::shared_ptr<CallState> state, std::string_view name) {
  const std::size_t bytes = state->memory.bytes();
  bytes_ += bytes;
  if (is_large_produce(*state, bytes)) *context_.settings.produce_bytes += bytes;
  calls_.push_back({std::move(state), name, bytes});
}

void CallQueue::write_answered() {
  while (!empty() && calls_.front().state->response && !output_.is_in_response()) {
    const Queued call = std::move(calls_.front());
    calls_.pop_front();
    uncount(call);
    ResponseFrame response = *std::exchange(call.state->response, std::nullopt);
    ++context_.node().traffic().totals().kafka_responses[{
        call.name, std::to_underlying(response.first_error)}];
    output_.send(std::move(response.bytes));
  }
}

std::optional<std::string_view> CallQueue::find_dropped() const {
  if (empty() || calls_.front().state->response || calls_.front().state.use_count() > 1)
    return std::nullopt;
  return calls_.front().name;
}

// A response is destroyed here, because another thread may hold the last reference to its call.
void CallQueue::abandon() {
  for (; !empty(); calls_.pop_front()) {
    calls_.front().state->context = nullptr;
    calls_.front().state->response.reset();
    uncount(calls_.front());
  }
}

void CallQueue::uncount(const Queued& call) {
  bytes_ -= call.bytes;
  if (is_large_produce(*call.state, call.bytes)) *context_.settings.produce_bytes -= call.bytes;
}

}  // namespace warren::kafka
