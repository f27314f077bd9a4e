// Decides at the start how the cluster port is protected: by TLS, by the secret, or by listening
// only on loopback. Main thread.
#pragma once

#include <memory>

#include "broker/base/result.h"
#include "broker/config/settings.h"
#include "broker/node/data_directory.h"
#include "broker/tls/certificate_watch.h"

namespace warren {

namespace peers {
class NodeTls;
}

struct ClusterPortFacts {
  bool is_new = false;  // the store has never belonged to a cluster
  bool has_secret = false;
  bool knows_other_nodes = false;  // from the settings, or from join_cluster
};

// Fails if the clients of this TLS listener could join the cluster with their certificates. Reads
// the files of both CAs.
Result<void> check_clients_authority(const config::Settings& settings,
                                     const config::TlsOptions& listener);

// Loads the node's certificates, if any, and may change `settings.cluster_listener`. The settings
// must outlive `certificates`.
Result<std::shared_ptr<peers::NodeTls>> protect_cluster_port(config::Settings& settings,
                                                             const DataDirectory& data_directory,
                                                             tls::CertificateWatch& certificates,
                                                             ClusterPortFacts facts);

}  // namespace warren
