#include "broker/json/deduplication_mark.h"

#include <boost/json/object.hpp>
#include <boost/json/value.hpp>
#include <cstdint>
#include <string_view>

#include "broker/base/default_cache_size.h"
#include "broker/json/fields.h"

namespace warren::json_util {

namespace {

constexpr std::string_view deduplication_member = "warren_keys_end_with_messages";

bool has_default_deduplication(const boost::json::object& queue) {
  const boost::json::value& arguments = member(queue, "arguments");
  return member(arguments, "x-message-deduplication") == true &&
         member(arguments, "x-cache-size").is_null() && member(arguments, "x-cache-ttl").is_null();
}

}  // namespace

void mark_deduplication(boost::json::object& queue, bool keys_end_with_messages) {
  if (has_default_deduplication(queue)) queue.emplace(deduplication_member, keys_end_with_messages);
}

void keep_cache_size(boost::json::object& queue, bool is_from_warren) {
  mark_deduplication(queue, !is_from_warren);
  if (has_default_deduplication(queue) && member(queue, deduplication_member) == false)
    queue.at("arguments").get_object()["x-cache-size"] = std::int64_t{default_cache_size};
}

}  // namespace warren::json_util
