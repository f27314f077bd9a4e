// Text: lines of Prometheus's text format 0.0.4, appended to a string. Pure: any thread.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "broker/metrics/histogram.h"

namespace warren::prometheus {

enum class Type : std::uint8_t { counter, gauge, histogram, untyped };

// Its texts are literals.
struct Metric {
  std::string_view name;
  Type type = Type::gauge;
  std::string_view help;
};

class Text {
 public:
  explicit Text(std::string& out) : out_(out) {}

  // Samples are of this name from now on. It outlives them.
  void use(std::string_view name) { name_ = name; }
  void describe(const Metric& metric);

  // For the next sample or histogram. The value may be any octets.
  Text& label(std::string_view name, std::string_view value);
  void sample(double value);
  // `unit`: so many of the histogram's values make one of the metric's.
  void histogram(const metrics::Histogram& histogram, double unit = 1);

 private:
  void line(std::string_view suffix, double value);

  std::string& out_;
  std::string_view name_;
  std::string labels_;
};

}  // namespace warren::prometheus
