// ChannelCarrier: an AMQP 0-9-1 connection, with the channels that it carries. It assigns their
// numbers, passes their frames on, writes one message at a time, and gives them turns when the
// socket is full. It belongs to one Channel, or to those that a ConnectionPool has given it to. One
// thread.
#pragma once

#include <cstdint>
#include <deque>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "broker/amqp_client/connection.h"
#include "broker/shovel/connection_pool.h"
#include "broker/shovel/message.h"

namespace warren::shovel {

class ChannelCarrier : public std::enable_shared_from_this<ChannelCarrier> {
 public:
  class Member {
   public:
    // Returning false stops the connection's reading. REQUIRES: true if the connection is shared.
    virtual bool on_frame(const amqp::Frame& frame) = 0;
    // The connection has opened, is blocked or unblocked, or has room for a message.
    virtual void on_change() = 0;
    virtual void on_closed(const amqp_client::CloseReason& reason) = 0;

   protected:
    ~Member() = default;
  };

  struct Options {
    std::string name;
    Side side = Side::source;
    bool is_shared = false, wants_native_frames = false;
    std::uint16_t channel_max = 1;  // until the broker has named its own
  };

  // How far a channel has come in its opening and closing handshakes.
  enum class Phase : std::uint8_t { closed, open, closing };

  ChannelCarrier(const asio::any_io_executor& executor, const Options& options);
  ~ChannelCarrier() { connection_->close(); }
  ChannelCarrier(const ChannelCarrier&) = delete;
  ChannelCarrier& operator=(const ChannelCarrier&) = delete;

  // For a shared connection: connects and logs in, within a time limit.
  void open(const Uri& uri, const ConnectInProcess& connect_in_process);
  // Closes the socket, and tells all members.
  void fail(const std::string& reason);
  amqp_client::Connection& connection() { return *connection_; }
  bool is_closed() const;
  // Why it has closed.
  const amqp_client::CloseReason& close_reason() const { return close_reason_; }

  std::uint16_t channel_max() const;
  bool has_room_for_channel() const;
  // The number may exceed channel_max() once the connection has opened. The member must then
  // detach. REQUIRES: has_room_for_channel().
  ChannelNumber attach(Member& member);
  // Completes the channel's closing handshake. After the last member it closes the connection.
  void detach(ChannelNumber number, Phase phase);

  void send(ChannelNumber number, const amqp::Method& method);
  // REQUIRES: !is_congested().
  void publish(ChannelNumber number, const Message& message, bool mandatory, bool with_native);
  bool is_congested() const;
  // The member gets on_change() when it is its turn to publish. REQUIRES: is_congested().
  void await_room(ChannelNumber number);
  // The body that is being written, if it is this channel's; or else null.
  Body* unwritten_body(ChannelNumber number);

  std::map<std::string, bool, std::less<>>& facts() { return facts_; }
  // See Allowance::share_buffers().
  const std::shared_ptr<std::uint64_t>& backlogs() const { return backlogs_; }

 private:
  struct Slot {
    Member* member = nullptr;
    bool awaits_close_ok = false;  // of a channel that has detached
    bool awaits_room = false;
    bool is_free() const { return member == nullptr && !awaits_close_ok; }
  };
  // A body is written in pieces, as the socket accepts them.
  struct Unwritten {
    ChannelNumber channel;
    Body body;
    std::uint64_t offset = 0;
    std::vector<amqp::Method> methods;  // deferred, because they must not interrupt the body
  };

  Slot& slot_of(ChannelNumber number) { return slots_[number.value - 1]; }
  void on_frame(const amqp::Frame& frame);
  void on_read();
  void on_closed(const amqp_client::CloseReason& reason);
  void write_body();
  void give_turn();
  void close_when_answered();

  const bool is_shared_;
  const std::uint16_t assumed_channel_max_;
  const std::shared_ptr<amqp_client::Connection> connection_;
  asio::steady_timer deadline_;  // of the opening or closing handshake
  std::vector<Slot> slots_;      // by channel number, from 1
  std::size_t members_ = 0;
  std::deque<ChannelNumber> turns_;
  Unwritten unwritten_;
  bool was_open_ = false;                   // when the members were last told
  std::optional<std::string> was_blocked_;  // the same
  amqp_client::CloseReason close_reason_;
  std::map<std::string, bool, std::less<>> facts_;
  const std::shared_ptr<std::uint64_t> backlogs_ = std::make_shared<std::uint64_t>(0);
};

}  // namespace warren::shovel
