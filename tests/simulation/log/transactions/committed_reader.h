// CommittedReader: reads the committed records of one stream from its start, in small pages, and
// passes them to the checker. An error ends it. Kept by its Process.
#pragma once

#include <cstddef>

#include "broker/service/log/log.h"
#include "tests/simulation/log/transactions/isolation_checker.h"

namespace warren::simulation {

class CommittedReader {
 public:
  // `index` is the checker's for that stream. Unless the request waits, it ends at the last record.
  CommittedReader(World& world, service::Log& log, IsolationChecker& checker, std::size_t index,
                  const service::LogRead& request);

  void stop();
  Ordinal next() const { return request_.from; }
  bool has_ended() const { return !pending_; }
  // It has reached the stream's end, and not only its stable offset.
  bool is_complete() const { return is_complete_; }

 private:
  void read();
  void on_page(const Result<service::LogPage>& page);

  World& world_;
  service::Log& log_;
  IsolationChecker& checker_;
  const std::size_t index_;
  service::LogRead request_;
  service::LogReadId pending_;
  bool is_complete_ = false;
};

}  // namespace warren::simulation
