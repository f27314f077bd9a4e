// Fetch. Leader epochs are not compared: every node returns the same records. A response for
// read_committed omits aborted batches, so its list of aborted transactions is always empty.
#include <cstddef>
#include <memory>
#include <utility>

#include "broker/protocols/kafka/handlers/fetch/fetch_sessions.h"
#include "broker/protocols/kafka/handlers/fetch/fetched_streams.h"
#include "broker/protocols/kafka/handlers/fetch/partition_lookup.h"
#include "broker/protocols/kafka/handlers/fetch/pending_fetch.h"
#include "broker/protocols/kafka/handlers/fetch/preferred_replicas.h"
#include "broker/protocols/kafka/handlers/handlers.h"

namespace warren::kafka {

namespace {

// Owns a connection's sessions and its current Fetch.
class Fetcher final : public ConnectionPart {
 public:
  explicit Fetcher(ConnectionContext& context)
      : history_{service::ChannelStats(context.client)},
        sessions_(context),
        streams_(context),
        replicas_(context, history_.redirects) {}

  void start(const Call<FetchRequest>& call) {
    pending_.reset();
    const FetchSessions::Found found = sessions_.open(call.request(), call.version());
    if (!found) return call.answer({.error = found.error()});
    (*found)->prepare(call.guard([this, call, session = *found] {
      streams_.note(*session);
      const auto begin = [this, call, session](Redirects redirects) {
        pending_ = std::make_unique<PendingFetch>(call, session, history_, std::move(redirects));
      };
      if (call.request().rack.empty()) return begin({});
      replicas_.choose(*session, call.request().rack, call.guard(begin));
    }));
  }
  void on_tick(BootTime now) override {
    sessions_.on_tick(now);
    history_.redirects.forget_old(now);
    if (pending_) pending_->on_tick();
    go_on();
    streams_.on_tick(now, pending_ != nullptr);
  }
  void describe(const service::ListingRequest& request,
                service::ClientDescription& description) const override {
    streams_.describe(request, description);
  }
  void go_on() override {
    if (pending_ && pending_->is_answered()) pending_.reset();
    history_.held_rows.remove_if([](const auto& held) { return held.token.expired(); });
  }

 private:
  FetchHistory history_;
  FetchSessions sessions_;
  FetchedStreams streams_;
  PreferredReplicas replicas_;
  std::unique_ptr<PendingFetch> pending_;
};

}  // namespace

void handle(const Call<FetchRequest>& call) {
  ConnectionContext& context = call.context();
  std::size_t count = 0;
  for (const FetchRequest::Topic& topic : call.request().topics)
    count += topic.partitions.size();
  if (!admits_partitions(context, count)) return;
  // Parts are destroyed in reverse order, and a Fetch uses this one.
  context.part<LateGroups>();
  context.part<Fetcher>().start(call);
}

}  // namespace warren::kafka
