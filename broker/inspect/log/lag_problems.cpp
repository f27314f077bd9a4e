#include "broker/inspect/log/lag_problems.h"

#include <fmt/format.h>

#include <algorithm>
#include <cstddef>
#include <string>

namespace warren::inspect {

namespace {

constexpr std::size_t max_named_lags = 10;

Problem problem_of_lag(const LogLag& lag) {
  const bool is_connected = !lag.connection.empty();
  const std::string client = lag.client.empty() ? "" : fmt::format(" of client '{}'", lag.client);
  const std::string others =
      lag.behind > 1 ? fmt::format(" In all, {} of its consumers are behind.", lag.behind) : "";
  return {.kind = "consumer_lag",
          .summary =
              fmt::format("Consumer '{}'{} is {} records behind in stream '{}' in vhost '{}'{}.{}",
                          lag.name, client, lag.records, lag.queue, lag.vhost,
                          is_connected ? "" : ", and is not connected", others),
          .action = is_connected
                        ? fmt::format("Unless it is catching up, check whether the application at "
                                      "'{}' hangs or is too slow.",
                                      lag.connection)
                        : "Start it before retention removes these records. If it is no longer "
                          "used, delete its offset.",
          .vhost = lag.vhost,
          .queue = lag.queue};
}

}  // namespace

void add_lag_problems(const Survey& survey, std::vector<Problem>& problems) {
  const std::size_t named = std::min(survey.lags.size(), max_named_lags);
  for (std::size_t i = 0; i < named; ++i)
    problems.push_back(problem_of_lag(survey.lags[i]));
  if (const std::size_t rest = survey.lags.size() - named; rest > 0)
    problems.push_back(
        {.kind = "consumer_lag",
         .summary =
             fmt::format("Consumers are behind in {} more stream{}.", rest, rest == 1 ? "" : "s"),
         .action = "Run 'warrenctl list_queues name max_offset_lag' in each vhost to find them."});
}

}  // namespace warren::inspect
