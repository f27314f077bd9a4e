#include "broker/config/image/guest_default.h"

#include <algorithm>

namespace warren::config {

bool GuestDefault::extract(const ConfigFile& file, Entries& entries) {
  const auto entry = std::ranges::find_if(
      entries, [](const Entry& one) { return one.key == local_guest_key && one.value == "false"; });
  if (entry == entries.end() ||
      !file.text.contains("\nloopback_users.guest = false # the image's default"))
    return false;
  entries.erase(entry);
  (file.path.ends_with(image_defaults_file) ? in_rabbitmq_file_ : in_warren_file_) = true;
  return true;
}

void GuestDefault::add_to(Entries& entries, bool in_image, bool bitnami_restricts_guest) const {
  if (!in_warren_file_) return;
  const bool is_local = in_image && (!in_rabbitmq_file_ || bitnami_restricts_guest);
  entries.push_back(
      {local_guest_key, is_local ? "true" : "false", "", Origin::variable, "loopback_users="});
}

}  // namespace warren::config
