// SecretWatch: reports a secret that differs. It also decides when a cluster port that requires
// certificates starts to require the secret too, and until then reports which nodes lack it
// (peers/grpc/secret_auth.h). Owned by Lifecycle; main thread.
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "broker/base/clock.h"
#include "broker/cluster/membership/node_status.h"
#include "broker/config/settings.h"
#include "broker/node/data_directory.h"

namespace warren {

namespace peers {
class SecretAuth;
}

// Reads cluster.secret or cluster.secret_file. Returns an empty string if neither is set.
Result<std::string> read_secret(const config::Settings& settings);

class SecretWatch {
 public:
  SecretWatch(peers::SecretAuth& guard, const cluster::NodeStatus& node_status,
              const DataDirectory& data_directory)
      : secret_auth_(guard),
        status_(node_status),
        data_directory_(data_directory),
        is_loopback_only_(data_directory.is_loopback_only()),
        kept_(data_directory.needs_secret()) {}

  // Returns the alarm's text, or an empty string if there is none. Logs a new alarm.
  std::string look();

 private:
  std::string close_or_explain();
  bool is_too_early_to_log(std::string_view problem);

  peers::SecretAuth& secret_auth_;
  const cluster::NodeStatus& status_;
  const DataDirectory& data_directory_;
  const bool is_loopback_only_;  // the node has made its own secret
  bool kept_;                    // the value recorded in the data directory
  std::string logged_;
  std::optional<BootTime> awaits_peers_since_;
};

}  // namespace warren
