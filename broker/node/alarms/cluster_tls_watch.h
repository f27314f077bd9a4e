// ClusterTlsWatch: decides when `cluster.tls = only` takes effect in a cluster that began without
// TLS, and reports the nodes with which TLS fails. Owned by Lifecycle. look() runs on the main
// thread, facts() on any.
#pragma once

#include <map>
#include <string>

#include "broker/cluster/membership/node_status.h"
#include "broker/node/data_directory.h"
#include "broker/peers/tls/node_tls.h"
#include "broker/protocols/http/cluster/node_control.h"

namespace warren {

class ClusterTlsWatch {
 public:
  ClusterTlsWatch(peers::NodeTls& tls, const peers::Wire& wire, const cluster::NodeStatus& status,
                  const DataDirectory& data_directory)
      : tls_(tls), wire_(wire), status_(status), data_directory_(data_directory) {}

  // Returns the alarm's text, or an empty string if there is none.
  std::string look();
  bool requires_tls() const { return tls_.mode() == peers::TlsMode::only; }
  http::ClusterTlsFacts facts() const;

 private:
  std::string require_or_explain();
  std::string report_failures();

  peers::NodeTls& tls_;
  const peers::Wire& wire_;
  const cluster::NodeStatus& status_;
  const DataDirectory& data_directory_;
  std::string logged_refusal_;
  std::map<std::string, std::string> logged_failures_;  // by address
};

}  // namespace warren
