// Names the plugins' protocols in help texts. Pure: any thread.
#pragma once

#include <cstddef>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "broker/config/plugins/all_plugins.h"

namespace warren::config {

// One for each protocol, whatever its transports.
inline std::vector<std::string_view> protocol_titles() {
  std::vector<std::string_view> titles;
  for (const Plugin* plugin : all_plugins)
    if (!plugin->is_websocket()) titles.push_back(plugin->title);
  return titles;
}

// "A, B and C"
inline std::string in_words(std::span<const std::string_view> items, std::string_view conjunction) {
  std::string text;
  for (std::size_t i = 0; i < items.size(); ++i) {
    if (i > 0) text += i + 1 < items.size() ? ", " : " " + std::string(conjunction) + " ";
    text += items[i];
  }
  return text;
}

}  // namespace warren::config
