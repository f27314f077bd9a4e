// Bodies: the message bodies of one publisher. Each starts with a timestamp, if it has 8 bytes or
// more. The rest is one repeated letter, or random bytes that no other body has. One thread.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>

#include "broker/base/bytes.h"

namespace warren::perf {

class Bodies {
 public:
  Bodies(std::size_t size, bool random);

  // Pass the result to a FrameWriter before the next call: a body that the writer copies uses a
  // buffer that the next call overwrites.
  const Bytes& next(std::int64_t timestamp_ns);

 private:
  void fill(char* bytes);

  const std::size_t size_;
  const bool random_;
  std::uint64_t random_state_;
  std::int64_t timestamp_ns_ = 0;
  std::string small_buffer_;
  Bytes body_;
};

}  // namespace warren::perf
