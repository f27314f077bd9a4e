// DefinitionSync: imports the source's definitions into the destination, in an order that keeps
// queues from dropping messages while they are filled. Warren gets bindings and policies at the
// start, together with an operator policy that suspends limits (queue/filling.h). RabbitMQ gets
// them last. Every step can be repeated after an interruption. Calls block.
#pragma once

#include <functional>
#include <initializer_list>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "broker/migration/addressing.h"
#include "broker/migration/api.h"
#include "broker/migration/definition_filter.h"

namespace warren::migration {

// Selects the definitions to migrate from an export: those of `vhost`, or of all vhosts. Omits the
// cluster's identity and objects left by earlier migrations.
json::object movable(const json::value& definitions, const std::optional<std::string>& vhost);

class DefinitionSync {
 public:
  // A repeated step reports the same texts again.
  struct Reporter {
    std::function<void(const std::string&)> report_omission;  // a definition was not imported
    std::function<void(const std::string&)> warn;             // a warning from the destination
  };

  // `live` holds the vhosts that have been cut over. `api` must outlive this.
  DefinitionSync(const Api& api, std::set<std::string> live, Reporter reporter)
      : api_(api), reporter_(std::move(reporter)), live_(std::move(live)) {}

  // Sets what the steps below import: a result of movable(). New definitions of live vhosts are
  // imported immediately, and the steps skip those vhosts.
  Outcome<> set_definitions(json::object definitions);
  bool all_vhosts_live() const;
  const std::vector<std::string>& vhosts() const { return vhosts_; }
  const Routes& routes(const std::string& vhost) { return routes_[vhost]; }

  Outcome<> import_accounts();
  // Gives `user` full permissions in every migrated vhost.
  Outcome<> grant_access(const std::string& user);
  Outcome<> prepare(bool direct_enqueue);
  // Imports exchanges and queues. Call it again when the source has new ones.
  Outcome<> import_queues();
  // Makes the destination ready for clients: puts bindings, policies and parameters into effect.
  // ExpiryHold then ends the filling policy.
  Outcome<> activate();
  Outcome<> clean_up();

 private:
  Outcome<> import_entries(const char* kind, const json::array& entries, bool starts_links = false);
  Outcome<> import_entries(std::initializer_list<const char*> kinds);
  Outcome<> import_unless_unbound(const char* kind);
  Outcome<> import_migration_exchanges();
  Outcome<> unbind(const std::string& vhost);
  Outcome<> remove_policies(const std::string& vhost);
  const json::array& entries(const char* kind) const;

  const Api& api_;
  const Reporter reporter_;
  std::set<std::string> live_;
  DefinitionFilter filter_;
  json::value definitions_;  // what the steps import
  json::array queues_;       // including those of live vhosts
  std::vector<std::string> vhosts_;
  std::map<std::string, Routes> routes_;
  bool direct_enqueue_ = false;
};

}  // namespace warren::migration
