// What `warrenctl security_check` finds on one node. Pure values: any thread.
#pragma once

#include <string>
#include <vector>

namespace warren::inspect {

struct SecurityFinding {
  std::string check;  // a stable name, for scripts
  std::string problem, remedy;
};

struct SecurityReport {
  std::string node;
  std::vector<SecurityFinding> findings;
};

}  // namespace warren::inspect
