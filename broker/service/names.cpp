#include "broker/service/names.h"

#include "broker/catalog/names.h"

#include <array>
#include <cstdint>
#include <random>

namespace warren::service {

std::string without_line_ends(std::string_view name) {
  std::string out(name);
  std::erase_if(out, [](char c) { return c == '\r' || c == '\n'; });
  return out;
}

Result<std::string> queue_name(std::string_view given) {
  if (given.empty()) return fail(ReplyCode::not_found, "no previously declared queue");
  return without_line_ends(given);
}

std::string resource_of(const catalog::QueueInfo& queue) {
  return catalog::queue_resource(queue.name, queue.vhost);
}

std::string random_name(std::string_view prefix) {
  static constexpr std::string_view letters =
      "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789-_";
  static thread_local std::random_device source;
  std::string name(prefix);
  std::array<std::uint32_t, 4> bits{source(), source(), source(), source()};
  for (int i = 0; i < 22; ++i) {
    std::uint32_t value = 0;
    for (int bit = i * 6; bit < i * 6 + 6; ++bit)
      value = (value << 1) | (bit < 128 ? (bits[bit / 32] >> (bit % 32)) & 1 : 0);
    name.push_back(letters[value]);
  }
  return name;
}

}  // namespace warren::service
