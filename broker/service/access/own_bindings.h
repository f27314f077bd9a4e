// OwnBindings: the bindings with which one client has subscribed to exchanges. It may read from
// their queues only while it could make them again. Owned by the client; lives on its reactor.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <string>
#include <tuple>

#include "broker/base/ids.h"
#include "broker/base/result.h"
#include "broker/catalog/commands/command.h"
#include "broker/catalog/snapshot.h"
#include "broker/service/access/login.h"

namespace warren::service {

class OwnBindings {
 public:
  // Keeps a binding to an exclusive or auto-delete queue, and any binding that `is_subscription`.
  // The others belong to their queue, and not to a client. `checked`: the permission version at
  // which it was allowed.
  void add(const catalog::Snapshot& catalog, Login& login, const catalog::Bind& bind,
           bool is_subscription, std::uint64_t checked);
  // Error: 403. Call it inside Login::attempt(). It continues where it stopped.
  Result<void> check(const catalog::Snapshot& catalog, Login& login, QueueId queue);

 private:
  // The queue, the exchange, the routing key and the identity of the arguments.
  using Key = std::tuple<QueueId, std::string, std::string, std::string>;

  static bool exists(const catalog::Snapshot& catalog, const Key& key);

  std::map<Key, std::uint64_t> allowed_at_;  // the permission version
  std::size_t pruned_size_ = 0;
};

}  // namespace warren::service
