// GuestDefault: opens guest to other hosts only where RabbitMQ's image does. That image does it in
// conf.d/10-defaults.conf, which a mount or a variable can hide. Warren's image has a marked line
// both in that file and in warren.conf, and guest is open only if both are read. Pure.
#pragma once

#include "broker/config/entry.h"
#include "broker/config/sources/config_files.h"

namespace warren::config {

inline constexpr char local_guest_key[] = "loopback_users.guest";
inline constexpr char image_defaults_file[] = "/10-defaults.conf";

class GuestDefault {
 public:
  // Removes the marked line from the entries of `file`. Returns true if the file has that line.
  bool extract(const ConfigFile& file, Entries& entries);
  // Adds a fallback, which every explicit setting overrides.
  void add_to(Entries& entries, bool in_image, bool bitnami_restricts_guest) const;

 private:
  bool in_warren_file_ = false, in_rabbitmq_file_ = false;
};

}  // namespace warren::config
