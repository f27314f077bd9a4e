#include "broker/federation/exchange/switch_plan.h"

namespace warren::federation {

std::vector<SwitchStep> plan_switch(ExistingExchanges existing) {
  using enum SwitchStep::Action;
  using enum Letter;
  // A switch was interrupted, and either exchange may be the incomplete one.
  if (existing.has_a && existing.has_b) return {{adopt, a}, {remove, b}, {create, b}, {remove, a}};
  if (existing.has_a) return {{create, b}, {remove, a}};
  if (existing.has_b) return {{create, a}, {remove, b}};
  return {{create, b}};
}

std::vector<SwitchStep> plan_repair(ExistingExchanges existing) {
  if (existing.has_a == existing.has_b) return plan_switch(existing);
  return {{SwitchStep::Action::adopt, existing.has_a ? Letter::a : Letter::b}};
}

}  // namespace warren::federation
