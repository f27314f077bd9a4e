// Peer: this node's streams to one other node. It decides when and where each is opened anew. Votes
// and heartbeats have a connection of their own, so that entries never delay them. Owned by Peers;
// any thread.
#pragma once

#include <array>
#include <chrono>
#include <memory>
#include <mutex>
#include <optional>
#include <string>

#include "broker/peers/calls.h"
#include "broker/peers/connection_watch.h"
#include "broker/peers/wire.h"

namespace warren::peers {

// Where a node listens that calls from `caller` ("ipv4:1.2.3.4:5678") and tells `address`.
std::string address_of_caller(const std::string& caller, const std::string& address);

class Peer : public std::enable_shared_from_this<Peer> {
 public:
  using Clock = std::chrono::steady_clock;
  enum Kind : std::uint8_t { urgent, bulk, sessions };  // the last two share a connection
  // A connection that leads nowhere is found out by sending on it, so a silent node sends this
  // often.
  static constexpr Milliseconds sign_of_life_interval{500};

  // `on_down`: a stream has ended, and tend() is due.
  Peer(PeerAddress address, Metadata metadata, Calls& calls, Receiver& receiver,
       std::function<void()> on_down);

  const PeerAddress& address() const { return address_; }
  // Opens again what is down. True: all is up, and the next call is due for the sign of life.
  bool tend(Clock::time_point now);
  // The node has opened a stream to this one, from there: it lives. What is down begins anew soon,
  // there as well as where its name leads, for names may be told late.
  void on_call(const std::string& caller);
  void retire();

  void send(Kind kind, Slices message);
  Calls::Way way(Kind kind, std::string_view method) const;
  bool is_up(Kind kind) const;
  std::optional<BootTime> refused_for() const;

 private:
  struct Connection {
    std::shared_ptr<grpc::Channel> channel;
    std::shared_ptr<Challenge> challenge;
    ConnectionWatch watch;
    bool at_caller = false;
    bool is_void = false;  // though nobody at its end says so
  };
  struct Line {
    std::shared_ptr<Stream> stream;
    bool up = false;  // the peer's server has answered
    Clock::time_point last_try{}, last_sent{};
    bool is_replaced = false;  // its connection is, and the stream is about to end
  };

  static Kind connection_of(Kind kind) { return kind == urgent ? urgent : bulk; }
  void connect(Kind kind, Clock::time_point now);
  void open(Kind kind, Clock::time_point now);
  void on_up(Kind kind);
  void on_done(Kind kind, bool refused, bool challenged);

  const PeerAddress address_;
  const Metadata metadata_;
  Calls& calls_;
  Receiver& receiver_;
  const std::function<void()> on_down_;

  mutable std::mutex mutex_;
  std::array<Connection, 2> connections_;
  std::array<Line, 3> lines_;
  std::optional<Clock::time_point> refused_since_;
  std::string caller_;  // where the node was last heard from
  bool retired_ = false;
};

}  // namespace warren::peers
