// QueueFilter: the fields vhost_pattern and queue_pattern of a request that moves leaders, replicas
// or queues. Immutable: any thread.
#pragma once

#include <boost/json/object.hpp>
#include <set>

#include "broker/base/pattern.h"
#include "broker/base/result.h"
#include "broker/catalog/snapshot.h"

namespace warren::http {

class QueueFilter {
 public:
  // Error: 406, a pattern is not a regular expression.
  static Result<QueueFilter> of(const boost::json::object& fields);

  bool matches(const catalog::QueueInfo& queue) const;
  // The groups of the matching queues. Without a pattern, all queue groups, even empty ones.
  std::set<GroupId> groups(const catalog::Snapshot& catalog) const;

 private:
  Pattern vhosts_, names_;
  bool has_pattern_ = false;
};

}  // namespace warren::http
