// SecretWatch: decides when the cluster's port needs the secret for good, and says what is missing
// until then (peers/guard.h). Owned by Caretaker; main thread.
#pragma once

#include <string>

#include "broker/cluster/standing.h"
#include "broker/config/settings.h"
#include "broker/data_folder.h"

namespace warren {

namespace peers {
class Guard;
}

// By cluster.secret or cluster.secret_file. Empty: none is set.
Result<std::string> read_secret(const config::Settings& settings);

class SecretWatch {
 public:
  SecretWatch(peers::Guard& guard, const cluster::Standing& standing, const DataFolder& folder)
      : guard_(guard), standing_(standing), folder_(folder), kept_(folder.needs_secret()) {}

  // Returns the alarm's text; empty: there is none. A new one is logged.
  const std::string& look();

 private:
  std::string close_or_explain();

  peers::Guard& guard_;
  const cluster::Standing& standing_;
  const DataFolder& folder_;
  bool kept_;  // what the folder says
  std::string told_;
};

}  // namespace warren
