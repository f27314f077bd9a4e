#include "broker/inspect/node/tls_sessions.h"

#include <algorithm>
#include <memory>
#include <tuple>
#include <utility>
#include <vector>

#include "broker/inspect/node/scatter_gather.h"

namespace warren {

namespace {

void attach_sessions(std::vector<inspect::Connection>& rows,
                     std::vector<inspect::TlsSession> sessions) {
  const auto key = [](const auto& row) { return std::tie(row.name, row.node); };
  std::ranges::sort(sessions, {}, key);
  const auto all = std::make_shared<const std::vector<inspect::TlsSession>>(std::move(sessions));
  for (inspect::Connection& row : rows) {
    const auto found = std::ranges::lower_bound(*all, key(row), {}, key);
    if (found != all->end() && key(*found) == key(row)) row.tls.unsent = {all, &*found};
  }
}

}  // namespace

inspect::Done<inspect::Connection> adding_tls_sessions(ScatterGather& gather,
                                                       inspect::Done<inspect::Connection> done) {
  return [&gather, done = std::move(done)](std::vector<inspect::Connection> rows) mutable {
    if (std::ranges::none_of(rows, &inspect::Connection::ssl)) return done(std::move(rows));
    auto attach = [rows = std::move(rows),
                   done = std::move(done)](std::vector<inspect::TlsSession> sessions) mutable {
      attach_sessions(rows, std::move(sessions));
      done(std::move(rows));
    };
    gather.counts<inspect::TlsSession>({std::to_underlying(QueryKind::tls_sessions)},
                                       std::move(attach));
  };
}

}  // namespace warren
