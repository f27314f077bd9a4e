#include "broker/shovel/certificate_files.h"

#include <filesystem>

namespace warren::shovel {

Outcome<amqp_client::Uri> with_files_in(const std::string& directory, amqp_client::Uri uri) {
  if (!uri.tls) return uri;
  const std::filesystem::path base = std::filesystem::path(directory + "/").lexically_normal();
  for (std::string* file : {&uri.tls->cacertfile, &uri.tls->certfile, &uri.tls->keyfile}) {
    if (file->empty()) continue;
    const std::string path = (base / *file).lexically_normal();
    if (directory.empty() || file->contains('\0') || !path.starts_with(base.string()))
      return fault(
          "{}: the URI may name only files below warren.shovel_certificates_dir. Set it on every "
          "node, and put the files there",
          uri.may_show_password ? "amqps://..." : uri.redacted());
    *file = path;
  }
  return uri;
}

}  // namespace warren::shovel
