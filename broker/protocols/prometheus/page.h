// Page: the answer to one scrape. It is told which metrics there are and where their values lie,
// and writes them a piece at a time, so that 100,000 queues never are text at once. Pure: one
// thread at a time. All rows that it is given outlive it.
#pragma once

#include <cstddef>
#include <functional>
#include <initializer_list>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "broker/protocols/prometheus/scrape.h"
#include "broker/protocols/prometheus/text.h"

namespace warren::prometheus {

// One metric of each row of a kind.
template <typename Row>
struct Column {
  Metric metric;
  double (*value)(const Row&);
};

// The value of a column that is a field of its rows.
template <auto field, typename Row>
double number(const Row& row) {
  return static_cast<double>(row.*field);
}

class Page {
 public:
  using WriteRow = std::function<void(Text&, std::size_t row)>;

  explicit Page(Scrape scrape) : scrape_(std::move(scrape)) {}

  const Scrape& scrape() const { return scrape_; }
  // What is added next belongs to that family of the detailed view, whose names get `infix` behind
  // their first word. False: the scrape does not want it, and nothing that is added shows.
  bool begin_family(std::string_view family, std::string_view infix = "detailed_");
  // The same for what the detailed view does not have.
  bool begin_totals();
  // What is added next is on every page, under the same name.
  void begin_common();

  void add_rows(const Metric& metric, std::size_t rows, WriteRow write);
  void add_samples(const Metric& metric, std::function<void(Text&)> write);
  void add(const Metric& metric, double value);

  // A sample a row, in every view. `label(Text&, const Row&)` names the row.
  template <typename Row, typename Label>
  void add_each(const std::vector<Row>& rows, Label label,
                std::initializer_list<Column<Row>> columns) {
    for (const Column<Row>& column : columns)
      add_rows(column.metric, rows.size(),
               [&rows, label, value = column.value](Text& text, std::size_t row) {
                 label(text, rows[row]);
                 text.sample(value(rows[row]));
               });
  }
  // The same where the view lists objects; elsewhere their sum.
  template <typename Row, typename Label>
  void add_objects(const std::vector<Row>& rows, Label label,
                   std::initializer_list<Column<Row>> columns) {
    if (scrape_.lists_objects()) return add_each(rows, label, columns);
    for (const Column<Row>& column : columns) {
      double sum = 0;
      for (const Row& row : rows)
        sum += column.value(row);
      add(column.metric, sum);
    }
  }

  // Appends whole rows until `out` has `octets` or more. False: that was the end.
  bool write(std::string& out, std::size_t octets);

 private:
  struct Part {
    std::string name;
    Metric metric;
    std::size_t rows = 0;
    WriteRow write;
  };

  const Scrape scrape_;
  bool shows_ = true;
  std::string_view infix_;
  std::vector<Part> parts_;
  std::size_t next_part_ = 0, next_row_ = 0;
};

}  // namespace warren::prometheus
