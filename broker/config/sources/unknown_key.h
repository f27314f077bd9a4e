// UnknownKey: a key or variable that the node ignores because it is no setting, and the setting
// that was probably meant. Pure: any thread.
#pragma once

#include <cstddef>
#include <string>
#include <string_view>

namespace warren::config {

struct UnknownKey {
  std::string place;  // as in Entry
  std::string name, nearest;
  std::size_t distance = 0;  // in letters

  // A slip of the finger, rather than a setting that Warren lacks.
  bool is_near() const { return distance <= 2; }
};

UnknownKey unknown_key(std::string place, std::string_view key);
// For a variable WARREN_…, whose nearest name is also that of a variable.
UnknownKey unknown_variable(std::string_view name);

}  // namespace warren::config
