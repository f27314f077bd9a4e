// FakeHealth: a HealthView that reports whatever the test has set.
#pragma once

#include "broker/inspect/node/health_view.h"

namespace warren::inspect {

struct FakeHealth final : HealthView {
  std::shared_ptr<const FrontEnd> front_end() const override { return serving; }
  std::string not_serving_reason() const override { return ""; }
  std::string unhealthy_reason() const override { return ""; }
  ResourceState resources() const override { return state; }
  std::vector<std::string> alarms() const override { return {}; }
  std::vector<Certificate> certificates() const override { return {}; }
  std::vector<RevocationList> revocation_lists() const override { return {}; }
  cluster::Leaving leaving() const override { return departure; }

  std::shared_ptr<const FrontEnd> serving;
  ResourceState state;
  cluster::Leaving departure = cluster::Leaving::no;
};

}  // namespace warren::inspect
