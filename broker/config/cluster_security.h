// ClusterSecurity: the settings that protect the cluster port, apart from the secret. Plain values:
// any thread.
#pragma once

#include <string>

namespace warren::config {

struct ClusterSecurity {
  std::string tls = "off";  // off, both or only
  std::string cacertfile, certfile, keyfile;
  std::string password;  // of keyfile
};

}  // namespace warren::config
