// Bodies: the message bodies of one publisher. Each starts with a timestamp, if it has 8 bytes or
// more. The rest is a JSON document, or random bytes that no other body has. One thread.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>

#include "broker/base/bytes.h"

namespace warren::perf {

class Bodies {
 public:
  Bodies(std::size_t size, bool json);

  // Pass the result to a FrameWriter before the next call: a body that the writer copies uses a
  // buffer that the next call overwrites.
  const Bytes& next(std::int64_t timestamp_ns);

 private:
  void fill(char* bytes, std::int64_t timestamp_ns);

  const std::size_t size_;
  const bool json_;
  std::uint64_t random_state_;
  std::string documents_;          // JSON bodies, which are reused in turn
  std::size_t next_document_ = 0;  // an offset in `documents_`
  std::string small_buffer_;
  Bytes body_;
};

}  // namespace warren::perf
