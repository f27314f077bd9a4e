// FrameReservation: reserves memory for a large frame that is arriving in the input buffer, and
// detects a client that stops sending while it holds such memory. Owned by a connection's input;
// lives on its reactor.
#pragma once

#include <cstddef>
#include <cstdint>
#include <utility>

#include "broker/net/stall_watch.h"
#include "broker/protocols/common/connection_settings.h"
#include "broker/service/memory/body_admission.h"

namespace warren::protocols {

class FrameReservation {
 public:
  FrameReservation(service::BodyAdmission& admission, Milliseconds stall_timeout)
      : admission_(admission), stall_(stall_timeout, least_body_progress) {}

  // Does nothing if the frame has a reservation. The client may have to wait for the memory.
  void reserve(std::size_t bytes) {
    if (is_held()) return;
    bytes_ = bytes;
    admission_.reserve(bytes, service::Pool::small_bodies);
  }
  void release() {
    if (is_held()) admission_.release(std::exchange(bytes_, 0));
  }
  bool is_held() const { return bytes_ > 0; }

  // Called periodically. True if expected input hardly arrives, while others need the memory.
  bool check_stall(BootTime now, bool expects_input, std::uint64_t received_bytes) {
    if (expects_input && admission_.is_excessive())
      stall_.look(now, received_bytes);
    else
      stall_.reset();
    return stall_.is_stalled();
  }

 private:
  service::BodyAdmission& admission_;
  net::StallWatch stall_;
  std::size_t bytes_ = 0;
};

}  // namespace warren::protocols
