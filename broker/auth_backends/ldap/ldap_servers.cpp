#include "broker/auth_backends/ldap/ldap_servers.h"

#include <utility>

#include "broker/config/values.h"

namespace warren::auth_backends {

LdapServers::LdapServers(config::LdapSettings settings) : settings_(std::move(settings)) {
  LdapConnection::initialize_library();
  for (const auto& [name, server] : settings_.servers)
    if (const auto endpoint = config::parse_endpoint(server, "", settings_.port))
      servers_.push_back(*endpoint);
}

Result<void> LdapServers::run(const Request& request, Deadline deadline) {
  std::vector<std::string> problems;
  const std::size_t first = preferred_;
  for (std::size_t tried = 0; tried < servers_.size(); ++tried) {
    const std::size_t server = (first + tried) % servers_.size();
    // A server that hangs must leave time for the others.
    const Milliseconds share = time_until(deadline) / static_cast<int>(servers_.size() - tried);
    const Result<void> answered = run_on(server, request, Deadline::clock::now() + share);
    if (answered) return {};
    problems.push_back(
        fmt::format("LDAP server {}: {}", servers_[server].text(), answered.error().text));
  }
  return outage("{}", fmt::join(problems, "; "));
}

Result<void> LdapServers::run_on(std::size_t server, const Request& request, Deadline deadline) {
  // The server may have closed an idle connection, so its failure is not final.
  if (std::optional<LdapConnection> idle = take_idle(server)) {
    idle->set_deadline(deadline);
    Result<void> answered = use(server, *std::move(idle), request);
    if (answered || Deadline::clock::now() >= deadline) return answered;
  }
  Result<LdapConnection> fresh = LdapConnection::open(servers_[server], settings_, deadline);
  if (!fresh) return std::unexpected(fresh.error());
  return use(server, *std::move(fresh), request);
}

Result<void> LdapServers::use(std::size_t server, LdapConnection connection,
                              const Request& request) {
  request(connection);
  if (connection.failure()) return std::unexpected(*connection.failure());
  preferred_ = server;
  const std::lock_guard lock(mutex_);
  idle_.push_back({server, std::move(connection), Deadline::clock::now() + settings_.idle_timeout});
  return {};
}

std::optional<LdapConnection> LdapServers::take_idle(std::size_t server) {
  const std::lock_guard lock(mutex_);
  idle_.remove_if([server](const Idle& idle) {
    return idle.server != server || idle.expires_at <= Deadline::clock::now();
  });
  if (idle_.empty()) return std::nullopt;
  LdapConnection connection = std::move(idle_.back().connection);
  idle_.pop_back();
  return connection;
}

}  // namespace warren::auth_backends
