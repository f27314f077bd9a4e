#include "broker/archive/setting.h"

#include <boost/json/serialize.hpp>

#include "broker/json/fields.h"

namespace warren::archive {

namespace {

const catalog::ParameterInfo* stored_setting(const catalog::Snapshot& catalog) {
  return catalog.parameters().find({"", catalog::internal_component, catalog::archive_parameter});
}

}  // namespace

std::optional<Setting> setting_of(const catalog::Snapshot& catalog) {
  const catalog::ParameterInfo* stored = stored_setting(catalog);
  if (stored == nullptr) return std::nullopt;
  const boost::json::value value = json_util::parsed(stored->value);
  const auto number = [&](std::string_view name) { return json_util::integer_at(value, name); };
  return Setting{
      json_util::text_at(value, "url"),    Milliseconds(number("keep_ms")),
      Milliseconds(number("interval_ms")), static_cast<std::uint64_t>(number("started_ms")),
      json_util::text_at(value, "halted"), static_cast<std::uint64_t>(number("unverified_ms"))};
}

catalog::PutParameter change_setting(const catalog::Snapshot& catalog, const Setting& setting) {
  const boost::json::object value{{"url", setting.url},
                                  {"keep_ms", setting.keep.count()},
                                  {"interval_ms", setting.interval.count()},
                                  {"started_ms", setting.started_ms},
                                  {"halted", setting.halted},
                                  {"unverified_ms", setting.unverified_ms}};
  const catalog::ParameterInfo* stored = stored_setting(catalog);
  return {"", catalog::internal_component, catalog::archive_parameter,
          boost::json::serialize(value), stored != nullptr ? stored->value : ""};
}

}  // namespace warren::archive
