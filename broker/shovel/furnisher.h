// Furnisher: brings the source's definitions to the destination, in the order that keeps a filling
// queue from dropping anything. Warren gets all at once, under the operator policy that suspends
// limits (queue/filling.h). RabbitMQ gets bindings and policies last. Every step may be repeated
// after a stop. Its calls block.
#pragma once

#include <functional>
#include <initializer_list>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "broker/shovel/api.h"
#include "broker/shovel/placing.h"
#include "broker/shovel/sieve.h"

namespace warren::shovel {

// Of a broker's export, those of one vhost, or of all; without what names the cluster, and what
// moves have left.
json::object movable(const json::value& definitions, const std::optional<std::string>& vhost);

// The connections to those vhosts that are neither a plugin's nor Warren's own, of a move or
// shovel.
Outcome<std::size_t> count_clients(const Api& api, const std::vector<std::string>& vhosts);

class Furnisher {
 public:
  // A step that is repeated says the same again.
  struct Voice {
    std::function<void(const std::string&)> complain;  // a definition was not taken
    std::function<void(const std::string&)> warn;      // in the destination's words
  };

  // `live`: the vhosts whose clients have turned over. `api` outlives this.
  Furnisher(const Api& api, std::set<std::string> live, Voice voice)
      : api_(api), voice_(std::move(voice)), live_(std::move(live)) {}

  // What the steps bring: movable(). A live vhost gets what is new at once, and nothing by a step.
  Outcome<> set_definitions(json::object definitions);
  bool is_open() const;  // all its vhosts are live
  const std::vector<std::string>& vhosts() const { return vhosts_; }
  const Ways& ways(const std::string& vhost) { return ways_[vhost]; }

  Outcome<> bring_accounts();
  // Lets that user into every vhost.
  Outcome<> admit(const std::string& user);
  Outcome<> prepare(bool places);
  // Queues that the source has got since.
  Outcome<> bring_queues();
  // For the clients: bindings, policies and parameters are in force.
  Outcome<> open();
  Outcome<> tidy();

 private:
  Outcome<> bring(const char* kind, const json::array& entries);
  Outcome<> bring(std::initializer_list<const char*> kinds);
  Outcome<> bring_where_bound(const char* kind);
  Outcome<> bring_detours();
  Outcome<> unbind(const std::string& vhost);
  Outcome<> lift_policies(const std::string& vhost);
  const json::array& entries(const char* kind) const;

  const Api& api_;
  const Voice voice_;
  std::set<std::string> live_;
  Sieve sieve_;
  json::value definitions_;  // that the steps bring
  json::array queues_;       // of live vhosts too
  std::vector<std::string> vhosts_;
  std::map<std::string, Ways> ways_;
  bool places_ = false;
};

}  // namespace warren::shovel
