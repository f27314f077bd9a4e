// Context: everything that request handlers use from the rest of the node. The node fills it in
// (node/http_context.h) and keeps it alive longer than any request. Its functions may be called
// from any thread, and `done` may run on any thread.
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "broker/auth/backend.h"
#include "broker/base/bytes.h"
#include "broker/base/done.h"
#include "broker/catalog/commands/command.h"
#include "broker/catalog/snapshot.h"
#include "broker/inspect/inspector.h"
#include "broker/inspect/security_report.h"
#include "broker/queue/admin/message_scan.h"
#include "broker/queue/backup/saved_state.h"
#include "broker/queue/delivery.h"
#include "broker/queue/limits/limit_forecast.h"

namespace warren::config {
struct OauthClient;
struct Settings;
}  // namespace warren::config
namespace warren::runtime {
class Reactor;
}
namespace warren::service {
class ReactorContext;
}
namespace warren::tls {
struct Certificate;
}

namespace warren::http {

class ArchiveControl;
class NodeControl;
struct ApiState;  // api_state.h
std::shared_ptr<ApiState> make_api_state();

struct Context {
  const config::Settings& settings;  // as read at startup
  inspect::Inspector& inspector;
  NodeControl& control;

  // The node's auth::Chain.
  std::function<void(auth::Credentials, net::ConnectionInfo, auth::LoginCallback)> authenticate;
  std::function<void(bool succeeded)> count_login;
  std::function<void()> clear_auth_cache;
  // As auth_backends::TokenRelay::request().
  using FormFields = std::vector<std::pair<std::string, std::string>>;
  std::function<void(const config::OauthClient&, FormFields, Done<std::string>)> request_token;
  // As auth_backends::BrowserOrigins::origins().
  std::function<std::set<std::string>()> discovered_origins;
  // Both are null if the node has no trust store.
  std::function<std::vector<tls::Certificate>()> trusted_certificates;
  std::function<void(Done<void>)> refresh_trust_store;

  // Null until this node knows its cluster.
  std::function<std::shared_ptr<const catalog::Snapshot>()> catalog;
  // `done` runs within a bounded time, once every node has applied the command. Error: 541, no
  // leader.
  std::function<void(catalog::Command, Done<catalog::Outcome> done)> define;
  // Whether the node's readiness check fails for lack of a quorum. An election is too short for
  // that.
  std::function<bool()> lacks_quorum = [] { return false; };
  // Call it on the server's reactor only. Null until the node serves clients.
  std::function<std::shared_ptr<service::ReactorContext>()> service;
  // Runs `work` on a thread that serves no clients. It is dropped once the node stops.
  std::function<void(std::move_only_function<void()> work)> run_aside;

  // These close connections on any node with reply code 320.
  std::function<void(const std::string& name, const std::string& reason,
                     std::function<void(bool found)> done, inspect::OnUnanswered)>
      close_connection;
  std::function<void(const std::string& user, const std::string& reason, std::function<void()> done,
                     inspect::OnUnanswered)>
      close_connections_of;

  // `done` gets a report from each node that answers.
  std::function<void(inspect::Done<inspect::SecurityReport> done)> check_security;
  // `done` gets no row for a queue whose leader does not answer.
  std::function<void(const std::map<queue::NewLimits, std::vector<QueueId>>&,
                     inspect::Done<queue::LimitForecast> done)>
      forecast_limits;

  // The queries Browse, Scan, FetchPart, Offsets and ReadForBackup of queue_group/queries.h.
  std::function<void(GroupId, QueueId, Ordinal from, Done<queue::BrowsedPage>)> browse;
  std::function<void(GroupId, QueueId, queue::ScanScope, queue::ScanCursor, Done<queue::ScanPage>)>
      scan;
  std::function<void(GroupId, MessageId part, Done<std::optional<Bytes>>)> fetch;
  std::function<void(GroupId, QueueId, std::optional<queue::OffsetReset>,
                     Done<queue::ReaderOffsets>)>
      offsets;
  std::function<void(GroupId, Bytes read, Done<std::optional<Bytes>>)> read_for_backup;
  // Returns nothing if no replicated part accepts the state. Its vhost must exist, and `queue` is
  // null unless it belongs to one.
  std::function<std::optional<queue::RestoreCommand>(
      const queue::SavedState&, const catalog::QueueInfo* queue, const catalog::Snapshot&)>
      restore_command;

  // Drains or revives another node.
  std::function<void(const std::string& node, bool drained, Done<void> done)> set_drained;
  ArchiveControl* archive = nullptr;    // set before the first request
  runtime::Reactor* reactor = nullptr;  // the server's
  std::shared_ptr<ApiState> state = make_api_state();
};

}  // namespace warren::http
