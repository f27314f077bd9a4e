// Stops a broker's federation links without deleting their upstream queues. Calls block.
//
// When one of RabbitMQ's exchange links is stopped, or its upstream is stored again, it deletes
// that queue. Only a link that is not connected cannot. So the links are disconnected, and a
// max-connections of 0 keeps them from reconnecting until they are removed.
#pragma once

#include <csignal>
#include <map>
#include <string>

#include "broker/migration/handover/context.h"

namespace warren::migration {

// Delays every signal that can be blocked, in the whole process, until it is destroyed. Only one
// thread may use it.
class BlockedSignals {
 public:
  BlockedSignals();
  BlockedSignals(const BlockedSignals&) = delete;
  BlockedSignals& operator=(const BlockedSignals&) = delete;
  ~BlockedSignals();

 private:
  sigset_t before_{};
  std::map<int, struct sigaction> actions_;
};

// `link` is a row of /api/federation-links.
bool is_exchange_link(const json::value& link);
bool is_connected_link(const json::value& link);

// The command that gives a vhost of RabbitMQ these limits.
std::string limits_command(const std::string& vhost, const json::value& limits);

class LinkStop {
 public:
  // `side` is one of the two in `context`, which must outlive this.
  LinkStop(const HandoverContext& context, const HandoverSide& side, std::string vhost);

  // The vhost's limits, or null. Save them before run(), so that they survive a kill.
  Outcome<json::value> read_limits() const;
  // Deletes the upstreams at RabbitMQ, and pauses them at Warren. It restores `limits` after an
  // error too, and no signal interrupts it before that.
  Outcome<> run(const json::array& upstreams, bool has_exchange_links,
                const json::value& limits) const;
  // Restores `limits` if max-connections is still 0. Returns whether it did.
  Outcome<bool> recover(const json::value& limits) const;

 private:
  Outcome<> remove(const json::array& upstreams) const;
  Outcome<bool> has_shovels() const;
  Outcome<> disconnect(const json::array& upstreams) const;
  Outcome<bool> close_connections(const json::array& upstreams, bool spares_unknown) const;
  Outcome<> restore_limits(const json::value& limits) const;

  const HandoverContext& context_;
  const HandoverSide& side_;
  const std::string vhost_, role_, limits_path_, links_path_;
};

}  // namespace warren::migration
