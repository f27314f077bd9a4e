// Fetch. Sessions are declined, and leader epochs are not compared: every node returns the same
// committed records. Without transactions, both isolation levels read up to the end.
#include <memory>
#include <utility>

#include "broker/protocols/kafka/handlers/fetch/partition_lookup.h"
#include "broker/protocols/kafka/handlers/fetch/pending_fetch.h"
#include "broker/protocols/kafka/handlers/handlers.h"

namespace warren::kafka {

namespace {

// Owns a connection's current Fetch.
class Fetcher final : public ConnectionPart {
 public:
  explicit Fetcher(ConnectionContext& context)
      : history_{{context.node(), context.vhost(), context.client.login().protocol()}} {}

  void start(const Call<FetchRequest>& call, PartitionStates states, CatalogIndex checked_at) {
    pending_.reset();
    pending_ = std::make_unique<PendingFetch>(call, std::move(states), checked_at, history_);
  }
  void on_tick(BootTime) override {
    if (pending_) pending_->on_tick();
    go_on();
  }
  void go_on() override {
    if (pending_ && pending_->is_answered()) pending_.reset();
    history_.held_rows.remove_if([](const auto& held) { return held.token.expired(); });
  }

 private:
  FetchHistory history_;
  std::unique_ptr<PendingFetch> pending_;
};

}  // namespace

void handle(const Call<FetchRequest>& call) {
  const FetchRequest& request = call.request();
  if (request.session_epoch != 0 && request.session_epoch != -1)
    return call.answer({.error = ErrorCode::fetch_session_id_not_found});
  ConnectionContext& context = call.context();
  auto found = find_partitions(context, call.request().topics);
  if (!found) return;
  // Parts are destroyed in reverse order, and a Fetch uses this one.
  context.part<LateGroups>();
  const auto start = [call, checked_at = context.catalog().index()](PartitionStates states) {
    call.context().part<Fetcher>().start(call, std::move(states), checked_at);
  };
  check_readable(context, *std::move(found), call.guard(start));
}

}  // namespace warren::kafka
