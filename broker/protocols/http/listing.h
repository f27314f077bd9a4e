// What every listing of the HTTP API can do: filter by name, sort, pick columns, page.
// Parameters and replies as RabbitMQ's management API has them. Pure: any thread.
#pragma once

#include <boost/json/array.hpp>
#include <boost/json/object.hpp>
#include <cstddef>
#include <expected>
#include <functional>
#include <optional>
#include <string>
#include <string_view>

#include "broker/protocols/http/request.h"

namespace warren::http {

struct ListQuery {
  // Error: 400.
  static std::expected<ListQuery, Response> of(const Request& request);

  // Of the rows that are shown, among those that match.
  std::size_t first() const { return cuts ? (*page - 1) * page_size : 0; }
  std::size_t count() const { return cuts ? page_size : SIZE_MAX; }

  std::function<bool(std::string_view name)> matches;  // null: all
  std::string sort, columns;
  bool reversed = false;
  std::optional<std::size_t> page;  // none: the reply is a plain array
  std::size_t page_size = 0;
  bool cuts = false;  // else one page has all rows
};

// Each row is made when it is needed: all of them together may not fit into memory.
struct Rows {
  std::size_t count = 0;
  std::function<boost::json::object(std::size_t)> at;
};

// The reply to a listing: the array, or a page object when ?page= is given; 400 when a parameter
// is bad.
Response rows_response(const Request& request, const Rows& rows);
Response list_response(const Request& request, boost::json::array rows);
// The same where the rows that are shown have been chosen already, of so many.
struct Among {
  std::size_t all = 0, matching = 0;
};
Response page_response(const ListQuery& query, const Rows& shown, Among among);

// The reply to a request for one: the row, with ?columns= applied, or 404 when `rows` is empty.
Response one_response(const Request& request, const boost::json::array& rows);

}  // namespace warren::http
