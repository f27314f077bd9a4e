// Connection: one client, from the protocol header to the last octet. It decides when frames are
// read, and how the connection ends. Owned by its hub until it is closed; its reactor.
// Source: AMQP 0-9-1 §1.4, §2.2.4, §4.2, §4.10.
#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <string_view>
#include "broker/protocols/amqp091/channels.h"
#include "broker/protocols/amqp091/handshake.h"
#include "broker/protocols/amqp091/hub.h"
#include "broker/protocols/amqp091/link.h"
#include "broker/protocols/amqp091/listing.h"
#include "broker/protocols/amqp091/output.h"
#include "broker/service/client.h"

namespace warren::amqp091 {

class Connection final : public Link::Owner, private service::ClientSink {
 public:
  // The hub's counts have it already.
  static void start(const std::shared_ptr<Hub>& hub, Socket socket, std::uint64_t key,
                    bool one_too_many);
  Connection(std::shared_ptr<Hub> hub, Socket socket, std::uint64_t key,
             const Handshake::Arrival& arrival);

  const std::string& name() const { return client_.name(); }
  const std::string& user() const { return client_.login().user().name; }
  bool consumes(QueueId queue) const { return client_.consumers(queue) > 0; }
  ConnectionListing listing(const ListingWish& wish) const;
  // Closes it from our side.
  void on_ended(const Error& why) override { fail(ChannelNumber{0}, why, {}); }
  // No farewell: for a client that does not go by itself.
  void close_socket();

 private:
  enum class State : std::uint8_t {
    open,
    client_closing,  // it has asked to close, or is gone: the frames that were read are finished
    server_closing,  // close is sent: only close and close-ok count
    draining,        // the last octets go out, and the client hangs up
    hanging_up,      // the last octets go out, and we hang up
    closed
  };

  bool is_running() const {
    return state_ == State::open && handshake_.step() == Handshake::Step::running;
  }
  bool awaits_cluster() const;
  bool is_paused() const;
  std::string_view state_name() const;

  void on_input() override;
  void take_header();
  void take_frames();
  void on_frame(const amqp::Frame& frame);
  void on_method(std::string_view payload);

  void on_turn_end() override;
  void on_written() override;
  void go_on();
  void tell_blocked();
  bool wants_parts() const override;
  void on_body(ChannelNumber channel, const Bytes& octets, bool last) override;
  void on_tick(BootTime now) override;
  void count_octets();

  void fail(ChannelNumber channel, const Error& error, const amqp::MethodInfo& method);
  void on_closing_method(std::string_view payload);
  void on_broken(std::string_view why) override;
  void finish();
  void on_finished();
  void enter(State state, Milliseconds patience);
  std::string log_name() const;

  const std::shared_ptr<Hub> hub_;
  service::Client client_;
  Output output_;
  Link link_;
  Handshake handshake_;
  Channels channels_;
  metrics::Meter<metrics::Octets> octets_{metrics::Keep::minute};
  State state_ = State::open;
  BootTime deadline_;          // of the handshake, or of the closing state
  BootTime held_up_at_{0};     // by the cluster, not by an alarm
  bool stalled_ = false;       // it was paused when it last took frames
  bool deaf_ = false;          // after a frame error nothing can be parsed
  bool told_blocked_ = false;  // connection.blocked was sent
};

}  // namespace warren::amqp091
