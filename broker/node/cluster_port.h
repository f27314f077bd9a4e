// Decides at the start how the cluster port is protected: by TLS, by the configured secret, or by
// a secret that only this process knows, on loopback. Main thread.
#pragma once

#include <string>

#include "broker/base/error.h"
#include "broker/base/result.h"
#include "broker/config/settings.h"
#include "broker/node/data_directory.h"
#include "broker/tls/certificate_watch.h"

namespace warren {

namespace peers {
struct Badge;
}

struct ClusterPortFacts {
  bool is_new = false;     // the store has never belonged to a cluster
  std::string secret;      // the configured one, or empty
  bool has_seeds = false;  // from the settings, or from join_cluster
};

// After this error, a start opens the store and checks again, because opening explains damage
// better, and may repair it.
inline constexpr ReplyCode unreadable_store = ReplyCode::resource_error;

// Unless the node has a secret or `cluster.tls = only`, fails if the settings or the store name
// other nodes, and with `unreadable_store` if that is unknown. It changes no file, so the previous
// release can start again.
Result<void> check_cluster_credential(const config::Settings& settings);

// Fails if the clients of this TLS listener could join the cluster with their certificates. Reads
// the files of both CAs.
Result<void> check_clients_authority(const config::Settings& settings,
                                     const config::TlsOptions& listener);

// Loads the node's certificates, if any, and may change `settings.cluster_listener`. The settings
// must outlive `certificates`. The result lacks its address.
Result<peers::Badge> protect_cluster_port(config::Settings& settings,
                                          const DataDirectory& data_directory,
                                          tls::CertificateWatch& certificates,
                                          const ClusterPortFacts& facts);

}  // namespace warren
