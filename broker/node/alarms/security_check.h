// Finds what is unprotected on this node, for `warrenctl security_check`. It reads the modes of key
// files, and nothing else outside its argument. Any thread.
#pragma once

#include <cstdint>
#include <memory>
#include <vector>

#include "broker/catalog/snapshot.h"
#include "broker/config/settings.h"
#include "broker/inspect/security_report.h"
#include "broker/inspect/survey.h"
#include "broker/tls/certificate_watch.h"

namespace warren {

struct SecurityFacts {
  const config::Settings& settings;
  std::shared_ptr<const catalog::Snapshot> catalog;  // may be null
  std::vector<tls::WatchedCertificate> certificates;
  bool requires_tls = false;  // on the cluster port, which may lag behind the settings
  std::uint64_t wall_ms = 0;
  std::vector<const config::Plugin*> plugins;  // the enabled ones
  std::vector<inspect::NodeNotice> notices;
};

inspect::SecurityReport check_security(const SecurityFacts& facts);

}  // namespace warren
