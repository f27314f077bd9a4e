// LogReader: reads a stream in small pages through one node's service::Log, and passes each record
// to the checker. An error ends it. Kept by its Process.
#pragma once

#include <cstddef>
#include <string>
#include <string_view>

#include "broker/service/log/log.h"
#include "tests/simulation/cluster.h"
#include "tests/simulation/log/log_checker.h"

namespace warren::simulation {

class LogReader {
 public:
  LogReader(Cluster& cluster, Process& process, const catalog::QueueInfo& stream,
            LogChecker& checker, Ordinal from);

  void close();
  bool is_closed() const { return is_closed_; }
  Ordinal position() const { return next_; }
  const LogChecker::Expected& expected() const { return expected_; }

 private:
  void survey();
  void read();
  void count_source();
  void on_page(Result<service::LogPage> page);
  void take_items();
  void take(const service::LogItem& item);
  void take_entries(const service::LogItem& item, std::string_view body);
  void take_record_batch(const service::LogItem& item, std::string_view body);

  Cluster& cluster_;
  Process& process_;
  service::Log& log_;
  LogChecker& checker_;
  const GroupId group_;
  const QueueId stream_;
  const bool has_retention_;
  Ordinal next_;
  LogChecker::Expected expected_;
  service::LogReadId reading_;
  service::LogPage page_;
  std::size_t item_ = 0, part_ = 0;  // the next ones of `page_`
  std::string body_;                 // the parts of that item so far
  bool is_closed_ = false;
};

}  // namespace warren::simulation
