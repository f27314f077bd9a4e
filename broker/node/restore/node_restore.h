// `warren-server --restore-archive`: fills an empty data directory from an archive, before the Node
// starts. It blocks. One thread, which is not a reactor.
#pragma once

#include <atomic>
#include <cstdint>
#include <functional>
#include <optional>
#include <string>

#include "broker/archive/restore/restore.h"
#include "broker/base/result.h"
#include "broker/config/settings.h"

namespace warren {

// The functions of archive/restore/restore.h, for one bucket.
struct RestoreSource {
  std::function<Result<archive::Moment>(std::optional<std::uint64_t> until_ms)> find_moment;
  std::function<Result<archive::Restored>(const archive::Moment&, const archive::NewNode&,
                                          archive::RestoreTarget&, const archive::OnProgress&)>
      restore;
};

// The bucket is opened by find_moment.
RestoreSource restore_source(const config::Settings& settings, const std::string& url);

struct RestoreOrder {
  std::string url;
  std::string until;  // as the operator has given it; empty: the newest moment
  const std::atomic<bool>& stopping;
  // Called on any thread when a write finds the disk full. A write cannot be cancelled, so this
  // must end the process.
  std::function<void(const std::string& reason)> on_full_disk;
  std::function<std::uint64_t()> free_bytes{};  // empty: those of the data directory's disk
  // The order is a part of a service's configuration, so it may be left from an earlier restore.
  bool is_standing = false;
};

// Returns the settings to start the Node with. They differ only if nothing was restored, because
// this node is a member of a running cluster: it then must join that, and never bootstrap another.
Result<config::Settings> restore_node(const config::Settings& settings, const RestoreOrder& order,
                                      const RestoreSource& source);

}  // namespace warren
