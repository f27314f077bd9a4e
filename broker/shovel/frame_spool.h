// FrameSpool: the frames of deliveries that do not fit their allowance yet, in order. A shared
// connection cannot stop reading for one channel, so these wait in temporary files. Only a few KiB
// at each end are in memory. Owned by a Channel. File access blocks. One thread.
//
//   a record: u8 frame type | u32 size | payload
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "broker/amqp_codec/frame.h"
#include "broker/shovel/body.h"
#include "broker/shovel/budget.h"

namespace warren::shovel {

class FrameSpool {
 public:
  // Without a spool directory, all frames stay in memory.
  explicit FrameSpool(std::shared_ptr<Allowance> allowance) : allowance_(std::move(allowance)) {}
  ~FrameSpool() { clear(); }
  FrameSpool(const FrameSpool&) = delete;
  FrameSpool& operator=(const FrameSpool&) = delete;

  // A large body frame becomes several. After an error only clear() may follow.
  Outcome<> push(const amqp::Frame& frame);
  // The payload is valid until the next call. REQUIRES: !empty().
  Outcome<amqp::Frame> front();
  // REQUIRES: front() has just succeeded.
  void pop();
  void clear();
  bool empty() const { return bytes_ == 0; }

 private:
  Outcome<> push_record(amqp::FrameType type, std::string_view payload);
  Outcome<> load(std::size_t bytes);
  std::size_t front_size() const;
  void set_bytes(std::uint64_t bytes);

  const std::shared_ptr<Allowance> allowance_;
  // The records are in the head, then in the files, and then in the tail.
  std::string head_, tail_;
  std::size_t head_offset_ = 0;
  std::vector<std::shared_ptr<SpoolFile>> files_;
  std::uint64_t file_offset_ = 0;  // in the first file
  std::uint64_t bytes_ = 0;
};

}  // namespace warren::shovel
