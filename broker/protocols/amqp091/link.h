// Link: one client's socket. It moves octets, one read and one write at a time, and decides whether
// the peer is alive. Owned by the connection; its reactor. Source: AMQP 0-9-1 §4.2.7.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <string_view>
#include "broker/protocols/amqp091/heartbeat.h"
#include "broker/protocols/amqp091/hub.h"
#include "broker/protocols/amqp091/input.h"
#include "broker/protocols/amqp091/output.h"
#include "broker/protocols/amqp091/socket.h"

namespace warren::amqp091 {

class Link {
 public:
  class Owner {
   public:
    virtual ~Owner() = default;
    virtual void on_input() = 0;
    virtual void on_written() = 0;
    virtual void on_broken(std::string_view why) = 0;
  };

  Link(Hub& hub, Socket socket, Output& output);
  // Each read and write keeps the owner alive, and so this.
  void start(std::weak_ptr<Owner> owner);

  Input& input() { return input_; }
  const Input& input() const { return input_; }
  Heartbeat& heartbeat() { return heartbeat_; }
  std::uint64_t received_octets() const { return received_octets_; }
  std::uint64_t reads() const { return calls_.reads; }
  std::uint64_t writes() const { return calls_.writes; }

  // Both do nothing while one is under way.
  void read();
  void write();
  void hang_up();
  void close();

  struct Watch {
    bool beats = false;    // heartbeats may be sent
    bool excused = false;  // the peer is not read, for no fault of its own
    bool blocked = false;  // by an alarm, which may last long
  };
  // Now and then: sends heartbeats, and tells on_broken() of a peer that is gone.
  void watch(BootTime now, Watch how);
  // Now and then. True: nothing has moved since the last call, and the buffers were given back.
  bool rest_if_quiet();

 private:
  void on_read(Owner& owner, boost::system::error_code error, std::size_t count);
  void notice_life(BootTime now);

  runtime::Reactor& reactor_;
  Socket socket_;
  std::weak_ptr<Owner> owner_;
  Input input_;
  Output& output_;
  Heartbeat heartbeat_;
  BootTime probed_at_{0};
  std::uint64_t received_octets_ = 0;
  struct {
    std::uint64_t reads = 0, writes = 0;
  } calls_;
  std::uint64_t moved_octets_ = 0, rested_octets_ = 0;  // in and out: at the last look, and rest
  bool reading_ = false;
  bool resting_ = false;  // it waits for octets without a buffer
};

}  // namespace warren::amqp091
