// PullPorts: the services of one reactor that its stream consumers read and report through. They
// must outlive all consumers.
#pragma once

#include "broker/runtime/scheduler.h"
#include "broker/service/backend/definitions.h"
#include "broker/service/backend/groups.h"

namespace warren::service {

class Converter;
class Log;
class MemoryBudget;

struct PullPorts {
  runtime::Scheduler& reactor;
  Groups& groups;
  Definitions& definitions;
  Log& log;
  Converter& converter;
  const MemoryBudget& memory;  // the converter's
};

}  // namespace warren::service
