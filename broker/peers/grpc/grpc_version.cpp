#include "broker/peers/grpc/grpc_version.h"

#include <grpcpp/grpcpp.h>

#include "broker/runtime/log.h"

namespace warren::peers {

namespace {

// Debian 12's, and that of deploy/package/environment.txt.
constexpr std::string_view tested_grpc_version = "1.51";

}  // namespace

bool is_tested_grpc(std::string_view version) {
  return version.starts_with(tested_grpc_version) &&
         version.substr(tested_grpc_version.size()).starts_with('.');
}

bool is_tested_grpc() {
  static const bool is_tested = is_tested_grpc(grpc::Version());
  return is_tested;
}

void warn_if_grpc_is_untested() {
  if (is_tested_grpc()) return;
  runtime::log_warning(
      "gRPC {} is not tested with Warren, so two optimisations of the traffic between nodes are "
      "off. For full speed, use Warren's packages or image, or build with gRPC {}",
      grpc::Version(), tested_grpc_version);
}

}  // namespace warren::peers
