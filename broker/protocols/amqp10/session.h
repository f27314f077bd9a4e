// Session: passes frames to its links, and decides how the session ends. Owned by Sessions; lives
// on the connection's reactor. Source: AMQP 1.0 §2.5.
#pragma once

#include <cstdint>
#include <memory>
#include <string_view>
#include <vector>
#include "broker/protocols/amqp10/endpoint_table.h"
#include "broker/protocols/amqp10/links/link.h"

namespace warren::amqp10 {

class Session final : private Link::Owner {
 public:
  // Answers `begin`.
  Session(ConnectionContext& context, std::uint16_t channel, const Begin& begin,
          std::uint16_t remote_channel);

  // Any frame but begin and end.
  void on_frame(const Frame& frame);
  // The answer follows once all links are released.
  void on_end();
  void on_turn_end();
  void on_tick(BootTime now);
  void rest();

  // As in Link, for all links.
  void finish();
  void abort();
  bool is_released() const;
  bool has_ended() const { return end_sent_ && end_received_; }

  void describe(const service::ListingRequest& request,
                service::ClientDescription& connection) const;

 private:
  template <typename Performative>
  void dispatch(const Frame& frame);
  Checked<void> on(const Attach& attach, const Frame& frame);
  Checked<void> on(const Flow& flow, const Frame& frame);
  Checked<void> on(const Transfer& transfer, const Frame& frame);
  Checked<void> on(const Disposition& disposition, const Frame& frame);
  Checked<void> on(const Detach& detach, const Frame& frame);
  std::unique_ptr<Link> make_link(const Attach& attach, std::uint32_t handle);
  void resume_links();
  bool accepts_transfers() const;

  void fail(const Failure& why) override;
  void schedule(std::uint32_t handle) override { scheduled_.push_back(handle); }
  ResponseLink* find_response_link(std::string_view name) const override;

  ConnectionContext& context_;
  SessionFlow flow_;
  UnsettledDeliveries unsettled_;
  EndpointTable<Link> links_;
  std::vector<std::uint32_t> scheduled_;  // handles, whose links may be gone
  const std::uint32_t highest_handle_;    // that the broker may use
  std::uint32_t resumptions_ = 0;
  bool end_sent_ = false, end_received_ = false;
};

}  // namespace warren::amqp10
