// SessionRequests: tracks a node's outstanding requests to a group's leader, and times them out. A
// part of QueueSession; pure.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <set>
#include <utility>
#include <variant>

#include "broker/queue_group/codec/stream_codec.h"
#include "broker/session/client_stream.h"

namespace warren::queue_group {

Error no_leader();

// Returns the reply if it has type `Kind` and carries no error, and otherwise the error to report.
template <typename Kind>
Result<Kind> reply_as(Result<StreamReply> reply) {
  if (!reply) return std::unexpected(std::move(reply.error()));
  Kind* answer = std::get_if<Kind>(&*reply);
  if (answer == nullptr) return std::unexpected(no_leader());
  if constexpr (requires { answer->error; })
    if (answer->error) return std::unexpected(*answer->error);
  return std::move(*answer);
}

class SessionRequests {
 public:
  // If a reply arrives for an abandoned request, this is called again with `late` set, so that what
  // the leader granted can be returned. Never called from inside ask().
  using Replied = std::function<void(Result<StreamReply> reply, bool late, BootTime now)>;

  SessionRequests(session::ClientStream& stream, Milliseconds time_limit)
      : stream_(stream), time_limit_(time_limit) {}

  // `replied` may be empty. Closing `key` abandons the request.
  void ask(const StreamRequest& request, Replied replied, BootTime now, std::uint64_t key = 0);
  void on_reply(const session::Reply& reply, BootTime now);
  void give_up(std::uint64_t key);
  // True if a consume, get, count or browse request for the queue has no reply yet.
  bool waits_for(QueueId queue) const;
  // Drops the requests that claims supersede. Call just before the claims are built.
  void forget_claimed(BootTime now);
  void on_host_gone() { host_is_gone_ = true; }
  void on_ended();
  void tick(BootTime now);
  bool empty() const { return asked_.empty() && refused_.empty(); }
  // True if all requests are of consumers that wait until they may read, or of federation links
  // that wait for demand. Their timeouts need not be noticed at once.
  bool rests() const {
    return refused_.empty() && std::ssize(asked_) == long_wait_.use_count() - 1;
  }

 private:
  struct Asked {
    BootTime deadline{};
    std::uint64_t key = 0;
    bool given_up = false;
    bool claimed = false;  // the next claims supersede this request
    Replied replied;
    QueueId queue;                          // see waits_for()
    std::shared_ptr<const bool> long_wait;  // a copy of long_wait_, or null
  };

  session::ClientStream& stream_;
  const Milliseconds time_limit_;
  const std::shared_ptr<const bool> long_wait_ = std::make_shared<bool>();  // counts its copies
  std::map<session::RequestId, Asked> asked_;
  std::set<std::pair<std::uint64_t, session::RequestId>> by_key_;  // those that have a key
  std::vector<Replied> refused_;                                   // failed at the next tick
  bool host_is_gone_ = false;
};

}  // namespace warren::queue_group
