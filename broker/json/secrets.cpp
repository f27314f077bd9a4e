#include "broker/json/secrets.h"

#include <utility>

#include "broker/base/secrets.h"

namespace warren::json_util {

boost::json::value without_secrets(boost::json::value value) {
  if (auto* text = value.if_string()) *text = without_uri_secrets(*text);
  if (auto* items = value.if_array())
    for (boost::json::value& item : *items)
      item = without_secrets(std::move(item));
  if (auto* members = value.if_object())
    for (auto& member : *members)
      member.value() = is_secret_name(member.key()) ? boost::json::value(hidden_secret)
                                                    : without_secrets(std::move(member.value()));
  return value;
}

}  // namespace warren::json_util
