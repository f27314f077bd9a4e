// TlsContexts: the certificates and options of the node's TLS listeners for clients. Owned by Node;
// main thread.
#pragma once

#include <memory>

#include "broker/base/result.h"
#include "broker/config/tls_settings.h"

namespace warren {

namespace tls {
class CertificateWatch;
class ServerContext;
}  // namespace tls

struct TlsContexts {
  // Reads all files, and registers them for reloading. An error names the settings and the file.
  Result<void> load(const config::TlsSettings& settings, tls::CertificateWatch& watch);

  std::shared_ptr<tls::ServerContext> amqp, management, prometheus;  // null: no such listener
};

}  // namespace warren
