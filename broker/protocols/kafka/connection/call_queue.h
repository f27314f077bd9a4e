// CallQueue: the requests of one connection whose responses have not been written. It decides which
// of them may overlap, and writes the responses in order. Owned by the connection; lives on its
// reactor.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <string_view>

#include "broker/base/fifo.h"
#include "broker/protocols/kafka/call.h"
#include "broker/protocols/kafka/connection/output.h"

namespace warren::kafka {

class CallQueue {
 public:
  CallQueue(const ConnectionContext& context, Output& output)
      : context_(context), output_(output) {}
  ~CallQueue() { abandon(); }

  bool empty() const { return calls_.empty(); }
  bool has_produce() const { return !empty() && calls_.front().state->frame.key == produce_key; }
  // Whether a request with this key may start beside those that are in the queue.
  bool admits(std::int16_t key) const;
  // `name` is that of the request's Api.
  void add(std::shared_ptr<CallState> state, std::string_view name);

  // Writes the responses that no unanswered request precedes.
  void write_answered();
  // Returns the name of the oldest request if its handler can no longer answer it.
  std::optional<std::string_view> find_dropped() const;
  // Ends all calls without their responses.
  void abandon();

 private:
  struct Queued {
    std::shared_ptr<CallState> state;
    std::string_view name;
    std::size_t bytes = 0;  // of the request when it arrived
  };

  void uncount(const Queued& call);

  const ConnectionContext& context_;
  Output& output_;
  Fifo<Queued> calls_;
  std::size_t bytes_ = 0;  // of their requests
};

}  // namespace warren::kafka
