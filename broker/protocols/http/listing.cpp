#include "broker/protocols/http/listing.h"

#include <fmt/format.h>

#include <algorithm>
#include <boost/json/object.hpp>
#include <boost/json/serialize.hpp>
#include <charconv>
#include <limits>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "broker/base/pattern.h"
#include "broker/base/utf8.h"

namespace warren::http {

namespace {

namespace json = boost::json;

constexpr std::size_t default_page_size = 100;
constexpr std::size_t max_page_size = 500;
constexpr std::size_t max_page = std::numeric_limits<std::uint32_t>::max();
constexpr std::size_t max_pattern = 1024;
// More are written as text at once, so that the server's reactor has nothing left to do.
constexpr std::size_t most_rows_as_values = 20;

// The value at "a.b.c", or null.
const json::value* at_path(const json::value& row, std::string_view path) {
  const json::value* value = &row;
  while (!path.empty()) {
    const std::size_t dot = std::min(path.find('.'), path.size());
    const auto* object = value->if_object();
    value = object ? object->if_contains(path.substr(0, dot)) : nullptr;
    if (!value) return nullptr;
    path.remove_prefix(std::min(dot + 1, path.size()));
  }
  return value;
}

void put_path(json::object& into, std::string_view path, const json::value& value) {
  const std::size_t dot = path.find('.');
  if (dot == path.npos) {
    into[path] = value;
    return;
  }
  json::value& inner = into[path.substr(0, dot)];
  if (!inner.is_object()) inner.emplace_object();
  put_path(inner.get_object(), path.substr(dot + 1), value);
}

json::value with_columns(json::value row, std::string_view columns) {
  if (columns.empty()) return row;
  json::object out;
  while (!columns.empty()) {
    const std::size_t comma = std::min(columns.find(','), columns.size());
    const std::string_view path = columns.substr(0, comma);
    if (const json::value* value = at_path(row, path)) put_path(out, path, *value);
    columns.remove_prefix(std::min(comma + 1, columns.size()));
  }
  return out;
}

bool is_less(const std::optional<json::value>& a, const std::optional<json::value>& b) {
  if (!a || !b) return !a && b.has_value();
  if (a->is_string() && b->is_string()) return a->get_string() < b->get_string();
  if (a->is_number() && b->is_number()) return a->to_number<double>() < b->to_number<double>();
  return json::serialize(*a) < json::serialize(*b);
}

std::optional<std::size_t> number(const Request& request, const char* name, std::size_t otherwise) {
  const auto text = request.query_value(name);
  if (!text) return otherwise;
  std::size_t value = 0;
  const auto [end, error] = std::from_chars(text->data(), text->data() + text->size(), value);
  if (error != std::errc{} || end != text->data() + text->size()) return std::nullopt;
  return value;
}

constexpr auto lower = [](char c) { return c >= 'A' && c <= 'Z' ? c - 'A' + 'a' : c; };

// Null: the pattern is bad.
std::function<bool(std::string_view)> matcher(const std::string& text, bool is_regex) {
  if (text.size() > max_pattern) return nullptr;
  if (!is_regex)
    return [text](std::string_view name) {
      return !std::ranges::search(name, text, {}, lower, lower).empty();
    };
  Result<Pattern> pattern = Pattern::compile("(?i)" + text);
  if (!pattern) return nullptr;
  return pattern->searcher();
}

// The numbers of the rows that match, in the order that is asked for.
std::vector<std::size_t> select(const ListQuery& query, const Rows& rows) {
  std::vector<std::size_t> order;
  std::vector<std::optional<json::value>> keys(query.sort.empty() ? 0 : rows.count);
  for (std::size_t i = 0; i < rows.count; ++i) {
    if (query.matches || !query.sort.empty()) {
      const json::value row = rows.at(i);
      const json::value* name = at_path(row, "name");
      const bool named = name != nullptr && name->is_string();
      if (query.matches && !query.matches(named ? std::string_view(name->get_string()) : ""))
        continue;
      const json::value* key = query.sort.empty() ? nullptr : at_path(row, query.sort);
      if (key != nullptr && !key->is_null()) keys[i] = *key;
    }
    order.push_back(i);
  }
  if (!query.sort.empty())
    std::ranges::sort(order, [&](std::size_t a, std::size_t b) {
      return is_less(keys[a], keys[b]) || (a < b && !is_less(keys[b], keys[a]));
    });
  if (query.reversed) std::ranges::reverse(order);
  return order;
}

// `head` ends where the array begins.
std::string as_text(std::string head, const ListQuery& query, const Rows& rows) {
  for (std::size_t i = 0; i < rows.count; ++i) {
    head += i == 0 ? '[' : ',';
    head += as_utf8(json::serialize(with_columns(rows.at(i), query.columns)));
  }
  head += query.page ? "]}" : "]";
  return head;
}

}  // namespace

std::expected<ListQuery, Response> ListQuery::of(const Request& request) {
  ListQuery query;
  if (const std::string name = request.query_value("name").value_or(""); !name.empty()) {
    query.matches = matcher(name, request.query_value("use_regex") == "true");
    if (!query.matches)
      return std::unexpected(bad_request("Malformed regular expression in query parameter"));
  }
  query.sort = request.query_value("sort").value_or("");
  query.reversed = request.query_value("sort_reverse") == "true";
  query.columns = request.query_value("columns").value_or("");
  if (!request.query_value("page")) return query;

  const auto page = number(request, "page", 1);
  const auto size = number(request, "page_size", default_page_size);
  if (!page || *page < 1 || *page > max_page || !size || *size < 1 || *size > max_page_size)
    return std::unexpected(error_response(
        400, page && size ? "invalid_pagination_parameters" : "bad_request",
        fmt::format("Invalid pagination parameters: page must be 1 or more, page_size 1 to {}",
                    max_page_size)));
  query.cuts = request.query_value("pagination") != "false";
  query.page = query.cuts ? *page : 1;
  query.page_size = *size;
  return query;
}

Response page_response(const ListQuery& query, const Rows& shown, Among among) {
  json::object page;
  if (query.page) {
    if (*query.page > 1 && shown.count == 0)
      return error_response(400, "page_out_of_range",
                            fmt::format("Page out of range, page: {} page size: {}, len: {}",
                                        *query.page, query.page_size, among.matching));
    const std::size_t pages = (among.matching + query.page_size - 1) / query.page_size;
    page = {{"total_count", among.all},
            {"item_count", shown.count},
            {"filtered_count", among.matching},
            {"page", *query.page},
            {"page_size", query.page_size},
            {"page_count", query.cuts ? pages : std::min<std::size_t>(pages, 1)}};
  }
  if (shown.count > most_rows_as_values) {
    std::string head = query.page ? json::serialize(page) : "";
    if (query.page) head.replace(head.size() - 1, 1, R"(,"items":)");
    return {.text = as_text(std::move(head), query, shown)};
  }
  json::array items;
  for (std::size_t i = 0; i < shown.count; ++i)
    items.push_back(with_columns(shown.at(i), query.columns));
  if (!query.page) return {200, std::move(items)};
  page["items"] = std::move(items);
  return {200, std::move(page)};
}

Response rows_response(const Request& request, const Rows& rows) {
  const auto query = ListQuery::of(request);
  if (!query) return query.error();
  const std::vector<std::size_t> order = select(*query, rows);
  const std::size_t first = std::min(query->first(), order.size());
  const Rows shown{std::min(query->count(), order.size() - first),
                   [&](std::size_t i) { return rows.at(order[first + i]); }};
  return page_response(*query, shown, {rows.count, order.size()});
}

Response list_response(const Request& request, json::array rows) {
  return rows_response(request,
                       Rows{rows.size(), [&](std::size_t i) { return rows[i].as_object(); }});
}

Response one_response(const Request& request, const json::array& rows) {
  if (rows.empty()) return not_found();
  return {200, with_columns(rows.front(), request.query_value("columns").value_or(""))};
}

}  // namespace warren::http
