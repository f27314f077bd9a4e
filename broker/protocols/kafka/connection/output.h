// Output: writes one connection's responses. It reads a LargeBody only as fast as the socket takes
// it. Owned by the connection; lives on its reactor.
#pragma once

#include <cstddef>

#include "broker/protocols/common/bounded_output.h"
#include "broker/protocols/kafka/codec/pieces.h"
#include "broker/protocols/kafka/settings.h"
#include "broker/service/client.h"

namespace warren::kafka {

class Output final : public protocols::BoundedOutput {
 public:
  Output(const Settings& settings, net::BufferedStream& stream, service::Client& client)
      : BoundedOutput(settings, stream, client.context().memory()), client_(client) {}

  // REQUIRES: !is_in_response().
  void send(Pieces response);
  // True while a response waits for parts of a large body.
  bool is_in_response() const { return !response_.empty(); }
  // Continues that response. Call it at the end of each turn, and after each write.
  void go_on();
  // Whether another request may start. Without a socket, its response takes no room.
  bool has_room() const { return !is_open() || (!is_in_response() && has_room_behind(0)); }

  // Gives up the rest of the current response, so nothing more may be sent.
  void abandon_response();

 private:
  std::size_t held_bytes() const override { return held_bytes_; }
  void append_slice(const Bytes& slice);
  void append_text_until(std::size_t position);
  void read_part(LargeBody& body);
  void on_part(const Result<Bytes>& part);

  service::Client& client_;
  Pieces response_;
  std::size_t next_insertion_ = 0, written_text_ = 0, written_body_ = 0;
  std::size_t held_bytes_ = 0;  // of the response, in memory and not yet written
  bool is_reading_ = false;
  service::CallbackGuard guard_;
};

}  // namespace warren::kafka
