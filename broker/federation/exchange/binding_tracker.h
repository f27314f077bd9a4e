// BindingTracker: counts the downstream bindings behind each upstream binding, and keeps the binds
// and unbinds that the upstream has yet to get. Both are idempotent, so one whose outcome is
// unknown is simply repeated. Its size is bounded by the bindings that exist or were sent. Pure:
// one thread.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "broker/federation/exchange/upstream_binding.h"

namespace warren::federation {

struct BindingCommand {
  UpstreamBinding binding;
  bool is_bind = true;

  bool operator==(const BindingCommand&) const = default;
};

class BindingTracker {
 public:
  void add(const UpstreamBinding& binding);
  void remove(const UpstreamBinding& binding);

  // The upstream exchange is new, and has no bindings.
  void start_empty();
  // The upstream exchange may have any of the bindings.
  void start_unknown();
  // Makes up to `count` binds due again, and continues after them at the next call.
  void refresh(std::size_t count);

  bool has_due() const { return !to_bind_.empty() || !to_unbind_.empty(); }
  // Binds come first, so that replacing one binding with another leaves no gap.
  std::vector<BindingCommand> take(std::size_t count);
  // Makes a command due again, unless a later change has reversed it.
  void put_back(const BindingCommand& command);

  // Sets a bind aside, so that it does not delay the others. It counts as refused until it succeeds
  // or its binding is removed.
  void on_refused(const BindingCommand& command, std::string reason);
  void on_done(const BindingCommand& command);
  // Makes one refused bind due, each in turn. If it succeeds, all the others are due.
  void retry_refused();
  std::size_t refused_count() const { return refused_.size(); }
  // Why one of the binds was refused. REQUIRES: refused_count() > 0.
  const std::string& refusal() const { return refused_.begin()->second; }

 private:
  struct Wanted {
    std::uint64_t destinations = 0;
    bool was_sent = false;
  };

  bool is_current(const BindingCommand& command) const;

  std::map<UpstreamBinding, Wanted> wanted_;
  std::set<UpstreamBinding> to_bind_, to_unbind_;
  std::map<UpstreamBinding, std::string> refused_;
  UpstreamBinding last_refreshed_, last_retried_;
  bool is_retrying_ = false;
};

}  // namespace warren::federation
