#include "broker/protocols/prometheus/text.h"

#include <fmt/format.h>

#include <array>
#include <cmath>
#include <iterator>
#include <utility>

#include "broker/base/utf8.h"

namespace warren::prometheus {

namespace {

constexpr std::array<std::string_view, 4> type_names{"counter", "gauge", "histogram", "untyped"};

void append_escaped(std::string& out, std::string_view value) {
  for (const char c : value) {
    if (c == '\\' || c == '"' || c == '\n') out += '\\';
    out += c == '\n' ? 'n' : c;
  }
}

}  // namespace

void Text::describe(const Metric& metric) {
  fmt::format_to(std::back_inserter(out_), "# TYPE {0} {1}\n# HELP {0} {2}\n", name_,
                 type_names[std::to_underlying(metric.type)], metric.help);
}

Text& Text::label(std::string_view name, std::string_view value) {
  labels_.append(labels_.empty() ? "{" : ",").append(name).append("=\"");
  // A single name that is not UTF-8 would make Prometheus drop the whole page.
  if (is_utf8(value))
    append_escaped(labels_, value);
  else
    append_escaped(labels_, as_utf8(std::string(value)));
  labels_ += '"';
  return *this;
}

void Text::sample(double value) {
  line("", value);
  labels_.clear();
}

void Text::histogram(const metrics::Histogram& histogram, double unit) {
  const std::size_t own_labels = labels_.size();
  const auto bounds = histogram.bounds();
  std::uint64_t at_most = 0;
  for (std::size_t i = 0; i <= bounds.size(); ++i) {
    label("le", i < bounds.size() ? fmt::to_string(static_cast<double>(bounds[i]) / unit) : "+Inf");
    line("_bucket", static_cast<double>(at_most += histogram.counts()[i]));
    labels_.resize(own_labels);
  }
  line("_count", static_cast<double>(histogram.count()));
  line("_sum", static_cast<double>(histogram.sum()) / unit);
  labels_.clear();
}

void Text::line(std::string_view suffix, double value) {
  out_.append(name_).append(suffix).append(labels_).append(labels_.empty() ? " " : "} ");
  // Nearly all values are integers, which are much faster to format.
  if (std::abs(value) < 1e18 && std::trunc(value) == value) {
    const fmt::format_int digits(static_cast<std::int64_t>(value));
    out_.append(digits.data(), digits.size());
  } else {
    out_ += std::isnan(value) ? "NaN" : fmt::to_string(value);
  }
  out_ += '\n';
}

}  // namespace warren::prometheus
