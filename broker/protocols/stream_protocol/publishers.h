// Publishers: the publishers of one connection. It passes the entries of Publish frames to their
// LogWriters, merges the small frames of a turn, and answers each publishing id. Owned by the
// session; lives on its reactor.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <memory>
#include <span>
#include <string_view>
#include <vector>

#include "broker/protocols/stream_protocol/connection_context.h"
#include "broker/service/client_description.h"

namespace warren::stream_protocol {

class Publishers {
 public:
  explicit Publishers(ConnectionContext& context);
  ~Publishers();

  // Answers the request if it succeeds. REQUIRES: the user may write to the stream.
  Result<void> declare(const DeclarePublisher& command, const catalog::QueueInfo& stream);
  void remove(const DeletePublisher& command);
  // Returns false, without effect, if the frame is malformed. Call flush() before the turn ends.
  // With `is_refused`, its messages are not stored, because of an alarm.
  bool publish(const Frame& frame, bool is_refused);
  // Submits the merged frames.
  void flush();

  // Removes the stream's publishers without a frame. Returns whether there were any.
  bool remove_stream(std::string_view stream);
  void on_tick(BootTime now);
  // Nothing more is written to the client.
  void silence();

  bool has_too_many_ids() const { return unanswered_ids_ >= context_.settings.unanswered_ids; }
  // True if all frames have an outcome.
  bool is_idle() const { return unanswered_ids_ == 0; }
  void describe(const service::ListingRequest& listing,
                service::ClientDescription& description) const;

 private:
  class Publisher;

  void retire(std::unique_ptr<Publisher> publisher);
  void send_errors(const Frame& frame, Code code);
  void send_outcomes(std::uint8_t publisher, std::span<const std::uint64_t> ids, Code code);

  ConnectionContext& context_;
  std::map<std::uint8_t, std::unique_ptr<Publisher>> declared_;
  // These were removed, but their frames are still being stored.
  std::vector<std::unique_ptr<Publisher>> retired_;
  std::vector<Publisher*> merging_;  // they may have entries that are not submitted
  std::size_t unanswered_ids_ = 0;
};

}  // namespace warren::stream_protocol
