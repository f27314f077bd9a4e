#include "broker/protocols/http/definitions/saved_replicas.h"

#include <fmt/format.h>

#include <algorithm>
#include <boost/json/array.hpp>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <vector>

#include "broker/catalog/topics/requested_replicas.h"
#include "broker/json/fields.h"

namespace warren::http {

namespace {

constexpr std::size_t max_saved_brokers = 32;  // of one partition

std::optional<std::int32_t> saved_replica_number(const boost::json::value& value) {
  if (!value.is_int64() || value.get_int64() < 1 || value.get_int64() > INT32_MAX)
    return std::nullopt;
  return static_cast<std::int32_t>(value.get_int64());
}

std::optional<catalog::ReplicaAssignment> saved_assignment(const boost::json::value& value) {
  if (!value.is_array() || value.get_array().size() > catalog::max_assigned_partitions)
    return std::nullopt;
  catalog::ReplicaAssignment assignment;
  for (const boost::json::value& ids : value.get_array()) {
    if (!ids.is_array() || ids.get_array().size() > max_saved_brokers) return std::nullopt;
    std::vector<std::int32_t>& brokers = assignment.emplace_back();
    for (const boost::json::value& one : ids.get_array()) {
      const auto id = saved_replica_number(one);
      if (!id || std::ranges::count(brokers, *id) != 0) return std::nullopt;
      brokers.push_back(*id);
    }
  }
  return assignment;
}

}  // namespace

void save_replicas(const catalog::TopicDefinition& definition, boost::json::object& row) {
  if (const auto factor = catalog::requested_factor(definition))
    row["replication_factor"] = *factor;
  const catalog::ReplicaAssignment assignment = catalog::requested_assignment(definition);
  if (assignment.empty()) return;
  boost::json::array& partitions = row["replica_assignment"].emplace_array();
  for (const std::vector<std::int32_t>& brokers : assignment)
    partitions.emplace_back(boost::json::array(brokers.begin(), brokers.end()));
}

Result<void> read_saved_replicas(const boost::json::value& row,
                                 catalog::TopicDefinition& definition) {
  if (const auto& given = json_util::member(row, "replication_factor"); !given.is_null()) {
    const auto factor = saved_replica_number(given);
    if (!factor)
      return fail(ReplyCode::precondition_failed,
                  "its replication_factor must be a positive integer");
    definition.settings.push_back(catalog::factor_setting(static_cast<std::uint32_t>(*factor)));
  }
  if (const auto& given = json_util::member(row, "replica_assignment"); !given.is_null()) {
    const auto assignment = saved_assignment(given);
    if (!assignment)
      return fail(ReplyCode::precondition_failed,
                  fmt::format("its replica_assignment must be an array of at most {} arrays, each "
                              "of at most {} different broker ids",
                              catalog::max_assigned_partitions, max_saved_brokers));
    definition.settings.push_back(catalog::assignment_setting(*assignment));
  }
  return {};
}

}  // namespace warren::http
