// Consumer: takes messages of one queue, acknowledges them in batches, and measures latency. A
// derived class implements the protocol. Lives on the run's thread.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "broker/perf/options.h"
#include "broker/perf/tally.h"

namespace warren::perf {

class Consumer {
 public:
  // The references must outlive it.
  Consumer(const Options& options, Tally& tally) : options_(options), tally_(tally) {}
  virtual ~Consumer() = default;

  // Blocks until it has subscribed. Returns what went wrong, or an empty string.
  virtual std::string open(const Uri& uri, const std::string& queue) = 0;
  virtual void start() = 0;
  // Acknowledges what it holds.
  void settle();
  virtual void close() = 0;

 protected:
  // Measures the latency from the first bytes of a body.
  void on_body_start(std::string_view bytes);
  void on_whole_message();

  const Options& options_;
  Tally& tally_;

 private:
  // Acknowledges all complete messages.
  virtual void acknowledge() = 0;

  std::uint32_t unacknowledged_ = 0;
};

}  // namespace warren::perf
