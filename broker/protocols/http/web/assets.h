// The files of the web UI, which assets.cmake compiles into the server. Immutable: any thread.
#pragma once

#include <span>
#include <string_view>

namespace warren::http {

struct Asset {
  std::string_view name, content_type, digest;
  std::string_view plain, gzipped;
};

// Empty in test programs, which are linked without the generated source.
std::span<const Asset> web_assets();

}  // namespace warren::http
