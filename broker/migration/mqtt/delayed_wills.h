// DelayedWills: keeps a migrated will from being published after its client has returned. RabbitMQ
// holds a delayed will in a queue, and deletes that when the client connects. So does Warren, but
// only the broker that the client connects to knows. Calls block.
#pragma once

#include <map>
#include <set>
#include <string>
#include <vector>

#include "broker/migration/addressing.h"
#include "broker/migration/api.h"

namespace warren::migration {

class DelayedWills {
 public:
  // Both must outlive this.
  DelayedWills(const Api& source, const Api& destination)
      : source_(source), destination_(destination) {}

  // `rows` lists the source's queues in `vhost`, which have been imported. Deletes the wills of the
  // clients that have returned to either broker, and removes them from `queues`. Returns whether
  // there were any.
  Outcome<bool> cancel_obsolete(const std::string& vhost, const json::value& rows,
                                std::vector<Queue>& queues);
  // Call after the migration has connected as this client, which has deleted the will's empty
  // queue at the source. Declares it again, so that the client's own return is noticed.
  Outcome<> on_session_read(const std::string& vhost, const std::string& client_id);

 private:
  Outcome<std::set<std::string>> clients_at_destination(const std::string& vhost) const;

  const Api& source_;
  const Api& destination_;
  // The arguments of the wills' queues at the previous call, by vhost and name.
  std::map<std::string, std::map<std::string, json::value>> known_;
};

}  // namespace warren::migration
