// Channels: those of one connection. It decides which numbers are in use. Owned by the connection;
// its reactor. Source: AMQP 0-9-1 §2.2.5.
#pragma once

#include <boost/container/flat_map.hpp>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <utility>
#include <vector>
#include "broker/protocols/amqp091/channel.h"
#include "broker/protocols/amqp091/handshake.h"

namespace warren::amqp091 {

class Channels final : private Channel::Owner {
 public:
  // Ends the connection with the error as the answer to that method on that channel.
  using Fail = std::function<void(ChannelNumber, const Error&, const amqp::MethodInfo&)>;

  Channels(service::Client& client, const Handshake& handshake, Output& output, Fail fail)
      : client_(client), handshake_(handshake), output_(output), fail_(std::move(fail)) {}

  void on_frame(const amqp::Frame& frame);
  // Of frames that wait behind methods.
  std::size_t backlog_octets() const { return backlog_octets_; }

  // These do for each channel what Channel says.
  void run_backlogs();
  void write_confirms();
  void finish(const std::function<void()>& done);
  void abort();
  void rest();
  std::vector<ChannelListing> listing(const ListingWish& wish) const;

 private:
  void open(const amqp::Frame& frame);
  std::vector<Channel*> all() const;
  void fail(ChannelNumber channel, const Error& error, const amqp::MethodInfo& method) override;
  void on_client_close(ChannelNumber channel) override;
  void forget(ChannelNumber channel) override;
  void add_backlog(std::int64_t octets) override;

  service::Client& client_;
  const Handshake& handshake_;
  Output& output_;
  const Fail fail_;
  boost::container::flat_map<ChannelNumber, std::unique_ptr<Channel>> channels_;
  std::size_t backlog_octets_ = 0;
  service::Lifeline life_;
};

}  // namespace warren::amqp091
