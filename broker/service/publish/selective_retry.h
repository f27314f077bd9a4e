// SelectiveRetry: for one channel, finds out which queues have refused a publish, and sends its
// retry only to those. docs/internals/decisions/0057-the-shared-engine.md. Owned by the sender of a
// channel that has asked for it; lives on its reactor.
#pragma once

#include <boost/unordered/unordered_flat_map.hpp>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "broker/service/client.h"
#include "broker/service/message.h"
#include "broker/service/publish/retry_token.h"

namespace warren::service {

class SelectiveRetry {
 public:
  // The origin of a publish command has the index of its target above this many bits of its tag.
  static constexpr unsigned tag_bits = 46;

  // A token lets a publisher bypass bindings. So unless the client `is_trusted`, it needs the
  // permission to publish to the default exchange. Without that, its tokens are ignored.
  SelectiveRetry(Client& client, bool is_trusted);

  // Call before each publish, with the token that came with it, if any. Error: 406.
  Result<void> begin(PublishTag tag, std::string_view token);
  // Call with the result of each publish. Returns the token for a nack, if there is one.
  std::optional<std::string> finish(PublishTag tag, PublishResult result);

  // Where the message goes. The result is valid until the next call.
  const Destinations& select(PublishTag tag, const Destinations& routed);
  // Whether the message's commands must report the queues that refuse it.
  bool tracks(PublishTag tag) const;
  void on_outcome(PublishTag tag, std::size_t target, const queue::Outcome& outcome);
  void rest();

 private:
  using Targets = decltype(Destinations::groups);
  // Only for a retry, or for a message that reaches several queues.
  struct Attempt {
    RetryToken token;  // as it came with the message
    std::shared_ptr<const Targets> targets;
    std::size_t answered = 0;
    std::vector<std::pair<std::size_t, std::uint64_t>> refusals;  // the target, and its refusers
  };

  void check_permission();
  std::string token_after(Attempt attempt) const;

  Client& client_;
  const KeyOfQueue key_of_;
  const bool is_trusted_;
  bool is_allowed_ = false;
  std::optional<CatalogIndex> checked_at_;
  boost::unordered_flat_map<PublishTag, Attempt> attempts_;
  std::shared_ptr<const Targets> last_targets_;  // consecutive messages usually share them
  Destinations selected_;
};

}  // namespace warren::service
