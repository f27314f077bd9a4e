// Commands about what operators note beside the definitions: a vhost's metadata, parameters, and
// the cluster's name. They need `metadata_level`. Pure values.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "broker/catalog/levels.h"

namespace warren::catalog {

constexpr Level metadata_level{2};

// Makes the vhost if it is missing. What is not given stays as it is.
struct DescribeVhost {
  std::string name;
  std::optional<std::string> description;
  std::optional<std::vector<std::string>> tags;
  std::optional<std::string> default_queue_type;  // empty: the node's
  std::optional<bool> protected_from_deletion;
};

// A global parameter has neither vhost nor component. One of the `internal_component` has no vhost.
struct PutParameter {
  std::string vhost, component, name;
  std::string value;  // JSON
  // Refused with 405 unless it has that value, so that one node of many wins. Empty: it is absent.
  std::optional<std::string> if_value;
};
struct DeleteParameter {
  std::string vhost, component, name;
};
// What nodes note for each other: never listed, and never exported.
constexpr const char* internal_component = "warren-internal";

struct NameCluster {
  std::string name;
};

}  // namespace warren::catalog
