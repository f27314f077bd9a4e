// Filtering by name, sorting, column selection and paging for all listings, with the parameters and
// responses of RabbitMQ's management API. Pure: any thread.
#pragma once

#include <boost/json/array.hpp>
#include <boost/json/object.hpp>
#include <cstddef>
#include <cstdint>
#include <expected>
#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "broker/protocols/http/request.h"

namespace warren::http {

struct ListQuery {
  // Error: 400.
  static std::expected<ListQuery, Response> of(const Request& request);

  // The range of matching rows that the page covers.
  std::size_t first() const { return cuts ? (*page - 1) * page_size : 0; }
  std::size_t count() const { return cuts ? page_size : SIZE_MAX; }

  std::function<bool(std::string_view name)> matches;  // null: all
  std::string sort, columns;
  std::vector<std::string> filter_by;  // the fields that `matches` is tried on
  bool reversed = false;
  std::optional<std::size_t> page;  // empty: the response is a plain array
  std::size_t page_size = 0;
  bool cuts = false;  // false: one page has all rows
  bool escapes_bytes = false;
};

// Rows are built on demand, because all of them together may not fit in memory. `at` must own its
// data: a streamed response calls it after the handler has returned.
struct Rows {
  std::size_t count = 0;
  std::function<boost::json::object(std::size_t)> at;
  std::size_t held_bytes = 0;  // memory that `at` keeps alive
};

// Totals over all pages.
struct RowCounts {
  std::size_t all = 0, matching = 0;
};

// Serializes a listing one row at a time.
class ListingWriter {
 public:
  // REQUIRES: `count`, the number of rows to write, is above 0.
  ListingWriter(const ListQuery& query, std::size_t count, RowCounts counts);

  // Also writes the listing's opening before the first row, and its closing after the last.
  void append(std::string& out, boost::json::object row);
  std::size_t written() const { return written_; }
  bool is_complete() const { return written_ == count_; }

 private:
  std::string columns_, head_, tail_;
  std::size_t count_, written_ = 0;
  bool escapes_bytes_;
};

// An array, or a page object if ?page= is given; 400 for an invalid parameter. Long listings are
// streamed.
Response rows_response(const Request& request, const Rows& rows);
// As rows_response(), but never streamed, because the text is smaller than `rows`.
Response list_response(const Request& request, boost::json::array rows);
// As rows_response(), for rows that are already filtered, sorted and paged.
Response page_response(const ListQuery& query, const Rows& shown, RowCounts counts);

// The value that ?sort= orders a row by. Rows without that value come first.
using SortKey = std::optional<boost::json::value>;
SortKey sort_key(const ListQuery& query, const boost::json::object& row);
// Sorts row numbers by their keys, and keeps those on the query's page. `keys` is unused without
// ?sort=.
void sort_and_cut(std::vector<std::size_t>& order, const ListQuery& query,
                  const std::vector<SortKey>& keys);

// The response for a single object: the first row with ?columns= applied, or 404 if there is none.
Response one_response(const Request& request, const boost::json::array& rows);

}  // namespace warren::http
