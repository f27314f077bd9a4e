#include "broker/inspect/node/log/log_listings.h"

#include <algorithm>
#include <map>
#include <string>
#include <string_view>
#include <tuple>
#include <utility>

#include "broker/inspect/log/listed_streams.h"
#include "broker/inspect/node/ages/age_queries.h"

namespace warren::inspect {

namespace {

// Returns null if there is none. REQUIRES: the states are sorted by stream.
template <typename States>
auto* state_of(States& states, QueueId stream) {
  const auto found = std::ranges::lower_bound(states, stream, {}, &LogState::stream);
  return found != states.end() && found->stream == stream ? &*found : nullptr;
}

void attach_lags(std::vector<Consumer>& rows, const std::vector<LogState>& states) {
  using Key = std::tuple<ConsumerNumber, std::string_view, std::string_view>;
  std::map<Key, ConsumerLag> lags;
  for (const LogState& state : states)
    for (const LogReader& reader : state.readers)
      lags.emplace(Key(reader.number, reader.node, reader.channel), state.lag_of(reader.position));
  for (Consumer& row : rows)
    if (const auto lag = lags.find(Key(row.number, row.node, row.channel)); lag != lags.end())
      row.lag.unsent = lag->second;
}

}  // namespace

LogListings::LogListings(const config::Settings& settings, const cluster::NodeStatus& status,
                         ScatterGather& gather, runtime::Scheduler& worker)
    : behind_at_(settings.consumer_lag_records),
      ignored_(age_limits_of(settings).ignored_queues),
      status_(status),
      gather_(gather),
      worker_(worker) {}

void LogListings::collect(const Scope& scope, Done<LogState> done) {
  worker_.post([this, scope, done = std::move(done)]() mutable {
    const auto catalog = status_.catalog();
    if (!catalog) return done({});
    if (scope.streams) return ask_states(*scope.streams, scope.log_detail, std::move(done));
    ask_states(streams_in(*catalog, scope), scope.log_detail,
               [this, done = std::move(done)](std::vector<LogState> states) mutable {
                 add_readers(std::move(states), Readers::without_kafka, std::move(done));
               });
  });
}

void LogListings::collect(const Scope& scope, Done<LogPublisher> done) {
  ask_clients(QueryKind::log_publishers, scope, std::move(done));
}

void LogListings::collect(const Scope& scope, Done<LogSubscription> done) {
  auto add_rows = [this, scope, done = std::move(done)](std::vector<LogState> states) mutable {
    ask_clients<LogSubscription>(QueryKind::log_subscriptions, scope,
                                 [states = std::move(states), done = std::move(done)](
                                     std::vector<LogSubscription> rows) mutable {
                                   for (LogSubscription& row : rows)
                                     if (const LogState* state = state_of(states, row.stream))
                                       row.lag.unsent = state->lag_of(row.position);
                                   done(std::move(rows));
                                 });
  };
  worker_.post([this, scope, add_rows = std::move(add_rows)]() mutable {
    const auto catalog = status_.catalog();
    if (!catalog) return add_rows({});
    ask_states(streams_in(*catalog, scope), LogDetail::bounds, std::move(add_rows));
  });
}

Done<Queue> LogListings::adding_lag(Done<Queue> done) {
  return [this, done = std::move(done)](std::vector<Queue> rows) mutable {
    const auto catalog = status_.catalog();
    std::vector<QueueId> streams;
    for (const Queue& row : rows)
      if (row.counted && catalog && is_listed_stream(catalog->queue(row.id)))
        streams.push_back(row.id);
    auto attach = [rows = std::move(rows),
                   done = std::move(done)](const std::vector<LogState>& states) mutable {
      for (Queue& row : rows)
        if (const LogState* state = state_of(states, row.id)) {
          const std::uint64_t lag = state->worst_lag().value_or(LogLag()).records;
          row.log.unsent = QueueLog{state->first, state->end, lag, state->is_behind(lag)};
        }
      done(std::move(rows));
    };
    ask_states(std::move(streams), LogDetail::lags,
               [this, attach = std::move(attach)](std::vector<LogState> states) mutable {
                 add_readers(std::move(states), Readers::all, std::move(attach));
               });
  };
}

Done<Consumer> LogListings::adding_lag(Done<Consumer> done) {
  return [this, done = std::move(done)](std::vector<Consumer> rows) mutable {
    const auto catalog = status_.catalog();
    std::vector<QueueId> streams;
    for (const Consumer& row : rows)
      if (const auto* queue = catalog ? catalog->queue(row.vhost, row.queue) : nullptr;
          is_listed_stream(queue))
        streams.push_back(queue->id);
    std::ranges::sort(streams);
    streams.erase(std::ranges::unique(streams).begin(), streams.end());
    auto attach = [rows = std::move(rows),
                   done = std::move(done)](const std::vector<LogState>& states) mutable {
      attach_lags(rows, states);
      done(std::move(rows));
    };
    ask_states(std::move(streams), LogDetail::bounds,
               [this, attach = std::move(attach)](std::vector<LogState> states) mutable {
                 add_readers(std::move(states), Readers::all, std::move(attach));
               });
  };
}

void LogListings::all_readers(Done<LogReader> done) {
  gather_.counts<LogReader>({.asked = std::to_underlying(QueryKind::log_readers),
                             .measure = std::to_underlying(Readers::all)},
                            std::move(done));
}

void LogListings::ask_states(std::vector<QueueId> streams, LogDetail detail, Done<LogState> done) {
  if (streams.empty()) return done({});
  gather_.counts<LogState>(
      {.asked = std::to_underlying(QueryKind::log_states),
       .queues = std::move(streams),
       .measure = std::to_underlying(detail)},
      [this, detail, done = std::move(done)](std::vector<LogState> states) mutable {
        complete(states, detail);
        done(std::move(states));
      });
}

void LogListings::complete(std::vector<LogState>& states, LogDetail detail) const {
  const auto catalog = status_.catalog();
  std::erase_if(states, [&](const LogState& state) {
    return !catalog || catalog->queue(state.stream) == nullptr;
  });
  std::ranges::sort(states, [](const LogState& a, const LogState& b) {
    return std::tie(a.stream, b.term) < std::tie(b.stream, a.term);
  });
  if (detail != LogDetail::replicas)
    states.erase(std::ranges::unique(states, {}, &LogState::stream).begin(), states.end());
  for (LogState& state : states) {
    const catalog::QueueInfo& stream = *catalog->queue(state.stream);
    state.vhost = stream.vhost;
    state.queue = stream.name;
    if (!stream.pause && !(ignored_ && ignored_->found_in(stream.name)))
      state.behind_at = behind_at_;
  }
}

// If a stream has a row for each replica, the first one gets all readers.
void LogListings::add_readers(std::vector<LogState> states, Readers which, Done<LogState> done) {
  if (states.empty()) return done({});
  Query query{.asked = std::to_underlying(QueryKind::log_readers),
              .measure = std::to_underlying(which)};
  if (states.front().stream == states.back().stream) query.queues = {states.front().stream};
  gather_.counts<LogReader>(query, [states = std::move(states), done = std::move(done)](
                                       std::vector<LogReader> readers) mutable {
    for (LogReader& reader : readers)
      if (LogState* state = state_of(states, reader.stream))
        state->readers.push_back(std::move(reader));
    done(std::move(states));
  });
}

template <typename Row>
void LogListings::ask_clients(QueryKind kind, const Scope& scope, Done<Row> done) {
  auto select = [scope, done = std::move(done)](std::vector<Row> rows) mutable {
    std::erase_if(rows, [&](const Row& row) {
      return (!scope.vhost.empty() && row.vhost != scope.vhost) ||
             (!scope.queue.empty() && row.queue != scope.queue);
    });
    std::ranges::sort(rows, {}, [](const Row& row) {
      return std::tie(row.vhost, row.queue, row.connection, row.id);
    });
    done(std::move(rows));
  };
  gather_.counts<Row>({std::to_underlying(kind), scope.sampling.value_or(Sampling())},
                      std::move(select), scope.on_unanswered);
}

}  // namespace warren::inspect
