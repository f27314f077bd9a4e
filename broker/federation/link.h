// Link: one running federation link, of either kind. The node creates it on the node that owns it,
// and replaces it when its spec or the cluster's name changes. It does not decide where or whether
// it runs. Everything here lives on the thread of LinkContext::executor.
#pragma once

#include <boost/asio/any_io_executor.hpp>
#include <boost/asio/awaitable.hpp>
#include <functional>
#include <memory>
#include <span>
#include <string>

#include "broker/amqp_client/uri.h"
#include "broker/base/done.h"
#include "broker/catalog/changes.h"
#include "broker/federation/link_record.h"
#include "broker/federation/link_spec.h"
#include "broker/federation/link_status.h"
#include "broker/queue/demand.h"
#include "broker/shovel/budget.h"
#include "broker/shovel/outcome.h"

namespace warren::shovel {
class ConnectionPool;
}

namespace warren::federation {

// The node's services for a link. The functions may also be called after the node has stopped.
struct LinkContext {
  boost::asio::any_io_executor executor;
  // Shared with the shovels. It also pauses transfers for a backup.
  std::shared_ptr<shovel::Budget> budget;
  // Connects to upstreams, and in process for a URI without a host.
  std::shared_ptr<shovel::ConnectionPool> pool;
  // The node's own account for links. It has every permission in that vhost, and none elsewhere.
  std::function<amqp_client::Account(const std::string& vhost)> link_account;
  // The account for a URI that has neither a host nor a password, but names a user.
  std::function<amqp_client::Account(const std::string& user)> user_account;
  std::string certificate_directory;     // see shovel/certificate_files.h
  std::string cluster_name, cluster_id;  // see auth/public_cluster_id.h
  // Never null.
  std::function<std::shared_ptr<const catalog::Snapshot>()> catalog;
  // Whether the node has its routing lease. Without it, the catalog may be out of date.
  std::function<bool()> has_lease;

  // For queue links: the query AwaitDemand. `done` runs on the executor, or never if the node
  // stops.
  std::function<void(GroupId, queue::DemandQuestion, Done<bool> done)> await_demand;

  // For exchange links: the stored record, or LinkRecord::of() if there is none.
  LinkRecord record;
  bool inherits_queue = false;  // see RecordBook::inherits_queue()
  // Returns once the record is committed, and at once if it is unchanged. A link must not declare
  // its upstream queue before a record with that queue has been saved.
  std::function<boost::asio::awaitable<shovel::Outcome<>>(LinkRecord)> save_record;
};

class Link {
 public:
  // Stops immediately, and deletes nothing. The upstream requeues the unacknowledged messages.
  virtual ~Link() = default;

  // Runs until the link is destroyed. The coroutine may outlive this object.
  virtual boost::asio::awaitable<void> run() = 0;
  virtual LinkStatus status() const = 0;

  // Only an exchange link is called, with the bindings whose source is its exchange. One call
  // before run() adds all that exist, and later calls have the changes. The pointers are valid
  // only during the call.
  virtual void on_bindings(std::span<const catalog::Change<catalog::BindingInfo>>) {}
};

// REQUIRES: the upstream is neither paused nor unusable.
std::unique_ptr<Link> make_exchange_link(LinkSpec spec, LinkContext context);
std::unique_ptr<Link> make_queue_link(LinkSpec spec, LinkContext context);

// One attempt to delete the upstream queue and exchanges of `context.record`. Missing ones count as
// deleted, and so do those that another cluster has claimed. It fails if the queue has a consumer,
// or if `is_wanted` returns false just before a deletion, because the link may have been defined
// again. Without its lease the node would not know that, so it then deletes nothing either.
boost::asio::awaitable<shovel::Outcome<>> clean_up_exchange_link(LinkContext context,
                                                                 std::function<bool()> is_wanted);

}  // namespace warren::federation
