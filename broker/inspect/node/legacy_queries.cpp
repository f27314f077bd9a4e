#include "broker/inspect/node/legacy_queries.h"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <charconv>
#include <utility>
#include <vector>

#include "broker/cluster/lane/gather.h"
#include "broker/inspect/node/basic_queries.h"
#include "broker/inspect/node/client_rows.h"
#include "broker/inspect/node/lane_rows.h"
#include "broker/inspect/row_codec.h"

namespace warren::inspect::legacy {

namespace {

constexpr auto plain_texts = std::to_array<std::pair<QueryKind, std::string_view>>({
    {QueryKind::active_consumers, "active_consumers"},
    {QueryKind::groups, "groups"},
    {QueryKind::digests, "digests"},
    {QueryKind::usage, "usage"},
    {QueryKind::leaving, "leaving"},
    {QueryKind::node_summary, node},
});
constexpr std::string_view publishers_prefix = "publishers of ";
constexpr std::string_view close_prefix = "close connection ";
// The reply of the node that had the connection. The others reply with nothing.
constexpr char closed[] = "closed";

// The inverse of text_of().
std::optional<Query> query_named(std::string_view text) {
  Query query{.form = {Form::released}};
  if (text.starts_with(publishers_prefix)) {
    query.asked = std::to_underlying(QueryKind::publishers);
    std::from_chars(text.data() + publishers_prefix.size(), text.data() + text.size(),
                    query.queues.emplace_back().value);
  } else if (text.starts_with(close_prefix)) {
    text.remove_prefix(close_prefix.size());
    query.asked = std::to_underlying(QueryKind::close_connection);
    query.name = text.substr(0, text.find('\n'));
    query.reason = text.substr(std::min(query.name.size() + 1, text.size()));
  } else {
    const auto* plain = std::ranges::find(plain_texts, text, [](auto one) { return one.second; });
    if (plain == plain_texts.end()) return std::nullopt;
    query.asked = std::to_underlying(plain->first);
  }
  return query;
}

}  // namespace

std::optional<std::string> text_of(const Query& query) {
  const auto asked = static_cast<QueryKind>(query.asked);
  if (asked == QueryKind::publishers)
    return fmt::format("{}{}", publishers_prefix, query.queues.front().value);
  if (asked == QueryKind::close_connection)
    return fmt::format("{}{}\n{}", close_prefix, query.name, query.reason);
  for (const auto& [kind, text] : plain_texts)
    if (kind == asked) return std::string(text);
  return std::nullopt;
}

std::string rows_of_reply(std::string reply) {
  if (reply == closed) return encode_rows(std::vector{std::move(reply)}, Form::released);
  return reply;
}

void answer(const QuerySources& sources, const cluster::Lanes& lanes, std::string_view text,
            const QueryDone& done) {
  const std::optional<Query> query = query_named(text);
  if (query && text.starts_with(close_prefix)) {
    answer_basic_query(sources, lanes, *query, [done](const std::string& rows) {
      done(decode_rows<std::string>(rows, Form::released).empty() ? "" : closed);
    });
  } else if (query) {
    answer_basic_query(sources, lanes, *query, done);
  } else if (text == tallies) {
    cluster::gather<QueueStats>(
        lanes, [&name = sources.node_name](auto& lane) { return tallies_of(lane, name); },
        [done](const auto& rows) { done(encode_rows(rows, Form::released)); });
  } else {
    const QueryKind asked = text == connections ? QueryKind::connections
                            : text == channels  ? QueryKind::channels
                                                : QueryKind::consumers;
    list_clients(sources, asked, {}, Form::released, done);
  }
}

}  // namespace warren::inspect::legacy
