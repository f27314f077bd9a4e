// Output: writes one connection's frames. Owned by the connection; lives on its reactor.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>

#include "broker/base/bytes.h"
#include "broker/protocols/common/bounded_output.h"
#include "broker/protocols/stream_protocol/codec/chunk.h"
#include "broker/protocols/stream_protocol/settings.h"
#include "broker/service/client.h"

namespace warren::stream_protocol {

class Output final : public protocols::BoundedOutput {
 public:
  Output(const Settings& settings, net::BufferedStream& stream, service::Client& client)
      : BoundedOutput(settings, stream, client.context().memory()),
        work_budget_(client.work_budget()),
        traffic_(client.context().traffic()) {}

  // An error code in the command is counted for the metrics.
  template <typename Command>
  void send(const Command& command, WireKey key = Command::key) {
    if constexpr (requires { command.code; }) count_error(command.code);
    frame_.clear();
    encode(frame_, command, key);
    send_frame();
  }
  void respond(Key key, std::uint32_t correlation, Code code) {
    send(Response{correlation, code}, response(key));
  }

  void count_error(Code code, std::uint64_t times = 1);

  // Starts a Deliver frame. Its `head.chunk.data_bytes` must follow through add_entries(), in this
  // turn or later. Other frames are held back until then. REQUIRES: !is_in_chunk().
  void begin_chunk(const DeliverHead& head);
  // A large slice is not copied, unless it would wait for a slow socket.
  void add_entries(const Bytes& entries);
  bool is_in_chunk() const { return missing_bytes_ > 0; }

  // Whether another chunk may be started.
  bool has_room() const { return !is_in_chunk() && has_room_behind(held_.size()); }
  bool awaits_reader() const { return has_too_many_answers(held_.size()); }
  void rest() { std::string().swap(frame_); }

 private:
  std::size_t held_bytes() const override { return held_.size(); }
  void send_frame();

  service::WorkBudget& work_budget_;
  service::Traffic& traffic_;
  std::string frame_;
  std::string held_;
  std::size_t missing_bytes_ = 0;  // of the current chunk
};

}  // namespace warren::stream_protocol
