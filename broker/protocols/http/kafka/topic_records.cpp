// Lists and searches the records of a topic, and returns a whole value. See
// docs/operate/kafka-topics.md.
#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <boost/asio/awaitable.hpp>
#include <boost/json/array.hpp>
#include <boost/json/object.hpp>
#include <boost/json/serialize.hpp>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <expected>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "broker/auth/password.h"
#include "broker/catalog/topics/topic_directory.h"
#include "broker/json/amqp_table.h"
#include "broker/json/fields.h"
#include "broker/protocols/http/admin/audit.h"
#include "broker/protocols/http/api_state.h"
#include "broker/protocols/http/awaitables.h"
#include "broker/protocols/http/body.h"
#include "broker/protocols/http/kafka/topic_reader.h"
#include "broker/protocols/http/messaging/message_json.h"
#include "broker/protocols/http/routes.h"
#include "broker/service/audit/actions.h"
#include "broker/service/audit/audit_log.h"

namespace warren::http {

namespace {

namespace json = boost::json;
using boost::asio::awaitable;
using PartitionScans = std::vector<PartitionScan>;

struct RecordQuery {
  RecordScan::Options options;
  std::optional<std::int64_t> partition, offset, timestamp_ms;
  const json::array* cursor = nullptr;  // both point into the request's members
  const json::array* since = nullptr;
  bool is_key_base64 = false;
};

std::optional<std::int64_t> whole_number_of(const json::value& value) {
  if (!value.is_int64() || value.get_int64() < 0) return std::nullopt;
  return value.get_int64();
}

bool set_record_query_member(RecordQuery& query, std::string_view name, const json::value& value) {
  constexpr std::size_t max_text_bytes = 1024;
  constexpr std::int64_t max_count = 500;
  const auto number = whole_number_of(value);
  std::optional<std::string> text;
  if (value.is_string() && value.get_string().size() <= max_text_bytes)
    text = std::string(value.get_string());
  const auto set = [&value](auto& member, const auto& parsed) {
    member = parsed;
    return static_cast<bool>(parsed) || value.is_null();
  };
  RecordFilter& filter = query.options.filter;
  if (name == "partition") return set(query.partition, number);
  if (name == "offset") return set(query.offset, number);
  if (name == "timestamp") return set(query.timestamp_ms, number);
  if (name == "text") return set(filter.text, text);
  if (name == "key") return set(filter.key, text);
  if (name == "header") return set(filter.header, text);
  if (name == "header_value") return set(filter.header_value, text);
  if (name == "cursor") return set(query.cursor, value.if_array());
  if (name == "since") return set(query.since, value.if_array());
  if (name == "order" && (text == "newest" || text == "oldest"))
    query.options.is_newest_first = text == "newest";
  else if (name == "key_encoding" && (text == "string" || text == "base64"))
    query.is_key_base64 = text == "base64";
  else if (name == "count" && number > 0 && number <= max_count)
    query.options.count = static_cast<std::size_t>(*number);
  else
    return false;
  return true;
}

std::expected<RecordQuery, Response> record_query_of(const json::object& members) {
  RecordQuery query;
  for (const auto& [name, value] : members)
    if (!set_record_query_member(query, name, value))
      return std::unexpected(bad_request(fmt::format(
          "'{}' is unknown or invalid: a search takes order (newest or oldest), count (1 to 500), "
          "partition, offset and timestamp (numbers from 0), text, key, header and header_value "
          "(at most 1024 bytes), key_encoding (string or base64), and cursor or since (from an "
          "earlier response)",
          std::string_view(name))));
  if (query.options.filter.header_value && !query.options.filter.header)
    return std::unexpected(bad_request("a header's value needs the name of that header"));
  if (std::optional<std::string>& key = query.options.filter.key; key && query.is_key_base64) {
    key = auth::base64_decode(*key);
    if (!key) return std::unexpected(bad_request("the key is not valid base64"));
  }
  return query;
}

// A cursor has a row [partition, from, to, timestamp] for each unfinished partition. The timestamp
// is a string, because a client may round large numbers.
json::value record_cursor_json(const PartitionScans& partitions) {
  json::array rows;
  for (const PartitionScan& one : partitions)
    if (one.error.empty() && one.unread.size() > 0)
      rows.push_back(json::array{one.partition, one.unread.from, one.unread.to,
                                 one.timestamp_ms ? std::to_string(*one.timestamp_ms) : ""});
  return rows.empty() ? json::value() : json::value(std::move(rows));
}

std::expected<PartitionScans, Response> partitions_in_cursor(const json::array& cursor,
                                                             std::int64_t count) {
  PartitionScans partitions;
  for (const json::value& item : cursor) {
    const json::array& row = json_util::items_of(item);
    const std::int64_t least = partitions.empty() ? 0 : partitions.back().partition + 1;
    if (row.size() != 4 || whole_number_of(row[0]) < least || whole_number_of(row[0]) >= count ||
        !whole_number_of(row[1]) || !whole_number_of(row[2]) || !row[3].is_string())
      return std::unexpected(bad_request("cursor must be that of an earlier response"));
    partitions.push_back({.partition = static_cast<std::int32_t>(row[0].get_int64()),
                          .unread = {row[1].get_int64(), row[2].get_int64()}});
    if (const json::value time = json_util::parsed(row[3].get_string()); time.is_int64())
      partitions.back().timestamp_ms = time.get_int64();
  }
  return partitions;
}

std::expected<PartitionScans, Response> partitions_to_scan(const Context& context,
                                                           const Request& request,
                                                           const RecordQuery& query) {
  const auto catalog = context.catalog();
  const auto topic = catalog::find_topic(*catalog, request.at("vhost"), request.at("topic"));
  if (!topic) return std::unexpected(not_found());
  const std::int64_t count = topic->partition_count();
  if (query.cursor != nullptr) return partitions_in_cursor(*query.cursor, count);
  if (query.partition >= count)
    return std::unexpected(bad_request(fmt::format("the topic has partitions 0 to {}", count - 1)));
  PartitionScans partitions;
  for (std::int32_t number = 0; number < count; ++number) {
    if (query.partition.value_or(number) != number) continue;
    std::int64_t from = query.offset.value_or(0);
    // A partition whose end was unknown has no records that are known to be new.
    if (query.since != nullptr && partitions.size() < query.since->size())
      from = whole_number_of((*query.since)[partitions.size()]).value_or(INT64_MAX);
    partitions.push_back({.partition = number, .unread = {from, INT64_MAX}});
  }
  return partitions;
}

json::value record_field_json(const std::optional<FoundRecord::Field>& field) {
  if (!field) return nullptr;
  const bool is_cut = field->start.size() < field->bytes;
  const auto text = payload_text(field->start, is_cut);
  return json::object{
      {"payload", text ? json::value(*text) : json::value(auth::base64_encode(field->start))},
      {"payload_encoding", text ? "string" : "base64"},
      {"payload_bytes", field->bytes},
      {"truncated", is_cut}};
}

json::object found_record_json(const FoundRecord& record) {
  json::array headers;
  for (const auto& [name, value] : record.headers)
    headers.push_back(
        json::object{{"name", json_util::from_bytes(name)}, {"value", record_field_json(value)}});
  return {
      {"partition", record.partition},
      {"offset", record.offset},
      {"timestamp", record.timestamp_ms == -1 ? json::value() : json::value(record.timestamp_ms)},
      {"key", record_field_json(record.key)},
      {"value", record_field_json(record.value)},
      {"headers", std::move(headers)},
      {"header_count", record.header_count}};
}

// `before` has each partition's range at the start of the step.
json::object record_step_json(const RecordQuery& query, std::span<const OffsetRange> before,
                              const PartitionScans& partitions,
                              std::span<const FoundRecord> found) {
  json::array rows, failed, ends;
  for (const FoundRecord& record : found)
    rows.push_back(found_record_json(record));
  std::uint64_t searched = 0, remaining = 0;
  for (std::size_t i = 0; i < partitions.size(); ++i) {
    const PartitionScan& one = partitions[i];
    searched += static_cast<std::uint64_t>(before[i].size() - one.unread.size());
    if (one.error.empty()) {
      remaining += static_cast<std::uint64_t>(one.unread.size());
      ends.emplace_back(before[i].to);
      continue;
    }
    failed.push_back(json::object{{"partition", one.partition}, {"reason", one.error}});
    const bool has_end = query.since != nullptr && i < query.since->size();
    ends.push_back(has_end ? (*query.since)[i] : json::value());
  }
  json::object out{{"records", std::move(rows)},
                   {"searched", searched},
                   {"remaining", remaining},
                   {"failed_partitions", std::move(failed)},
                   {"cursor", record_cursor_json(partitions)}};
  if (query.cursor == nullptr) out["ends"] = std::move(ends);
  return out;
}

// A client can make up a cursor, so a later step is logged too, unless the same search was logged
// within a minute. The conditions are not logged, because they may be personal data.
void audit_record_search(const Request& request, const RecordFilter& filter, bool is_first_step,
                         RecentOperations& recent) {
  constexpr std::size_t max_remembered = 256;
  const service::Actor actor = actor_of(request);
  json::array search{actor.user, request.connection.peer_host, request.at("vhost"),
                     request.at("topic")};
  for (const auto& condition : {filter.text, filter.key, filter.header, filter.header_value})
    search.push_back(condition ? json::value(*condition) : json::value());
  const std::string key = json::serialize(search);
  const auto now = std::chrono::steady_clock::now();
  std::erase_if(recent,
                [now](const auto& one) { return now - one.second >= std::chrono::minutes(1); });
  if (!is_first_step && recent.contains(key)) return;
  if (recent.size() < max_remembered) recent[key] = now;
  service::log_audit(
      actor, service::name_in_vhost("search topic", request.at("topic"), request.at("vhost")),
      "requested");
}

awaitable<Response> search_kafka_topic(Context& context, Request request) {
  const auto members = members_of(request);
  if (!members) co_return members.error();
  const auto query = record_query_of(*members);
  if (!query) co_return query.error();
  const auto client = KafkaClient::open(context, request);
  if (!client) co_return client.error();
  auto partitions = partitions_to_scan(context, request, *query);
  if (!partitions) co_return partitions.error();
  const bool is_first_step = query->cursor == nullptr && query->since == nullptr;
  TopicReader reader(context, request, **client);
  const auto located =
      co_await reader.locate(*partitions, is_first_step ? query->timestamp_ms : std::nullopt);
  if (!located) co_return located.error();
  if (!query->options.filter.empty())
    audit_record_search(request, query->options.filter, is_first_step, context.state->audited);
  std::vector<OffsetRange> before(partitions->size());
  std::ranges::transform(*partitions, before.begin(), &PartitionScan::unread);
  const auto found = co_await reader.scan(*partitions, query->options);
  co_return co_await aside(
      context, [&] { return Response{200, record_step_json(*query, before, *partitions, found)}; });
}

awaitable<Response> get_kafka_record_value(Context& context, Request request) {
  const RecordQuery query{.options = {.is_newest_first = false, .count = 1, .truncate = SIZE_MAX},
                          .partition = whole_number_of(json_util::parsed(request.at("partition"))),
                          .offset = whole_number_of(json_util::parsed(request.at("offset")))};
  if (!query.partition || !query.offset || query.offset == INT64_MAX) co_return not_found();
  const auto client = KafkaClient::open(context, request);
  if (!client) co_return client.error();
  auto partitions = partitions_to_scan(context, request, query);
  if (!partitions) co_return partitions.error();
  partitions->front().unread.to = *query.offset + 1;
  TopicReader reader(context, request, **client);
  const auto located = co_await reader.locate(*partitions, std::nullopt);
  if (!located) co_return located.error();
  auto found = co_await reader.scan(*partitions, query.options);
  if (const PartitionScan& only = partitions->front(); only.stream && !only.error.empty())
    co_return error_response(503, "service_unavailable", only.error);
  if (found.empty() || !found.front().value)
    co_return error_response(404, "not_found", "that offset has no record with a value");
  co_return Response{.headers = {{"Content-Type", "application/octet-stream"},
                                 {"Content-Disposition", "attachment"}},
                     .text = std::move(found.front().value->start)};
}

}  // namespace

// A search is a POST, because the cursor of many partitions does not fit into a URL.
std::span<const Route> kafka_record_routes() {
  using enum Access;
  static constexpr auto routes = std::to_array<Route>({
      {"POST", "warren/kafka/topics/:vhost/:topic/search", search_kafka_topic, vhost,
       Quorum::needed_to_read},
      {"GET", "warren/kafka/topics/:vhost/:topic/values/:partition/:offset", get_kafka_record_value,
       vhost, Quorum::needed_to_read},
  });
  return routes;
}

}  // namespace warren::http
