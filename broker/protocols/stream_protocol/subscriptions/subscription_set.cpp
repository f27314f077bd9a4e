// SubscriptionSet: a connection's SubscriptionHandler. It owns the subscriptions, shares the output
// among them, and stores and queries offsets.
#include <algorithm>
#include <functional>
#include <map>
#include <memory>
#include <set>
#include <utility>

#include "broker/protocols/stream_protocol/subscription_handler.h"
#include "broker/protocols/stream_protocol/subscriptions/start_offset.h"
#include "broker/protocols/stream_protocol/subscriptions/subscription.h"
#include "broker/runtime/log.h"

namespace warren::stream_protocol {

namespace {

// For all subscriptions of a connection together.
constexpr std::size_t max_subscription_property_bytes = 4u << 20;
constexpr std::size_t connection_page_bytes = 4u << 20;
constexpr std::size_t connection_oversized_pages = 4;
// Beyond this many requests that wait for a leader, the client is not read.
constexpr std::size_t max_unanswered_requests = 1024;
constexpr std::size_t smallest_page_bytes = 16u << 10, largest_page_bytes = 1u << 20;
constexpr Milliseconds offset_warning_interval{10'000};

class SubscriptionSet final : public SubscriptionHandler {
 public:
  explicit SubscriptionSet(ConnectionContext& connection);
  ~SubscriptionSet() override { close(); }

  void subscribe(const Subscribe& request, const catalog::QueueInfo& stream) override;
  void store_offset(const StoreOffset& request, const catalog::QueueInfo& stream) override;
  void query_offset(const QueryOffset& request, const catalog::QueueInfo& stream) override;
  void resolve_offset(const ResolveOffsetSpec& request, const catalog::QueueInfo& stream) override;
  void unsubscribe(const Unsubscribe& request) override;
  void add_credit(const Credit& request) override;
  void on_consumer_update(const ConsumerUpdateResponse& response) override;

  bool awaits_client() const override {
    return std::ranges::any_of(subscriptions_,
                               [](const auto& one) { return one.second->awaits_client(); });
  }
  bool is_busy() const override {
    return offsets_.is_full() || channel_.undecided() + resolving_ >= max_unanswered_requests;
  }
  void go_on() override;
  void on_tick(BootTime now) override;
  bool remove_stream(std::string_view stream) override;
  void close() override;
  bool is_done() const override {
    return offsets_.is_done() && (sender_.is_done() || !connection_.output.is_open());
  }
  void describe(const service::ListingRequest& request,
                service::ClientDescription& description) const override;

 private:
  Result<SubscriptionOptions> options_of(const Subscribe& request,
                                         const catalog::QueueInfo& stream) const;
  void find_start(QueueId stream, OffsetSpec start, Done<Ordinal> done);
  std::uint32_t page_bytes() const;
  void check_streams();
  void warn_of_lost_offset(QueueId stream, std::string_view why);

  ConnectionContext& connection_;
  service::Client& client_;
  service::ConsumerChannel channel_;
  service::OffsetWriter offsets_;
  service::ChannelStats stats_;
  ChunkSender sender_;
  service::PageSlots slots_{connection_oversized_pages};
  Subscription::Shared shared_;
  std::map<std::uint8_t, std::unique_ptr<Subscription>> subscriptions_;
  std::uint8_t last_served_ = 0;
  std::size_t resolving_ = 0;
  CatalogIndex checked_at_;
  // The node has been without its routing lease, and may have missed a revocation.
  bool holds_chunks_ = false;
  BootTime next_warning_{0};
  service::CallbackGuard guard_;  // cut by close()
};

SubscriptionSet::SubscriptionSet(ConnectionContext& connection)
    : connection_(connection),
      client_(connection.client),
      channel_(client_.context()),
      offsets_(channel_,
               [this](QueueId id, const Error& error) { warn_of_lost_offset(id, error.text); }),
      stats_(client_),
      sender_(connection),
      shared_{connection,
              channel_,
              offsets_,
              stats_,
              sender_,
              slots_,
              [this](std::uint8_t id) { subscriptions_.erase(id); },
              std::bind_front(&SubscriptionSet::find_start, this)} {
  channel_.on_decided = [this] { client_.work_budget().touch(); };
  channel_.on_declared_dead = [this] {
    for (const auto& [id, subscription] : subscriptions_)
      subscription->on_declared_dead();
  };
}

Result<SubscriptionOptions> SubscriptionSet::options_of(const Subscribe& request,
                                                        const catalog::QueueInfo& stream) const {
  const catalog::Snapshot& catalog = client_.context().catalog();
  if (request.start.type == OffsetType::none)
    return fail(ReplyCode::precondition_failed, "the request does not say where to start");
  std::size_t bytes = size_of_properties(request.properties);
  for (const auto& [id, subscription] : subscriptions_)
    bytes += size_of_properties(subscription->properties());
  if (bytes > max_subscription_property_bytes)
    return fail(ReplyCode::precondition_failed,
                "the properties of this connection's subscriptions would need more than 4 MiB");
  return SubscriptionOptions::parse(request.properties, stream, catalog);
}

void SubscriptionSet::subscribe(const Subscribe& request, const catalog::QueueInfo& stream) {
  Output& output = connection_.output;
  if (subscriptions_.contains(request.subscription))
    return output.respond(Key::subscribe, request.correlation,
                          Code::subscription_id_already_exists);
  Result<SubscriptionOptions> options = options_of(request, stream);
  if (!options) {
    runtime::log_warning("connection {}: cannot subscribe to stream '{}': {}", client_.name(),
                         stream.name, options.error().text);
    return output.respond(Key::subscribe, request.correlation, Code::precondition_failed);
  }
  auto& subscription = subscriptions_[request.subscription];
  subscription = std::make_unique<Subscription>(shared_, request, stream, *std::move(options));
  subscription->begin();
}

void SubscriptionSet::unsubscribe(const Unsubscribe& request) {
  const auto removed = subscriptions_.extract(request.subscription);
  if (removed) removed.mapped()->respond(Code::ok);
  connection_.output.respond(Key::unsubscribe, request.correlation,
                             removed ? Code::ok : Code::subscription_id_does_not_exist);
}

void SubscriptionSet::add_credit(const Credit& request) {
  const auto found = subscriptions_.find(request.subscription);
  if (found != subscriptions_.end() && found->second->add_credit(request.credit)) return;
  const Code code = found == subscriptions_.end() ? Code::subscription_id_does_not_exist
                                                  : Code::precondition_failed;
  connection_.output.send(CreditResponse{code, request.subscription});
}

void SubscriptionSet::on_consumer_update(const ConsumerUpdateResponse& response) {
  for (const auto& [id, subscription] : subscriptions_)
    subscription->on_consumer_update(response);
}

void SubscriptionSet::store_offset(const StoreOffset& request, const catalog::QueueInfo& stream) {
  if (request.reference.size() > max_reference_bytes)
    return warn_of_lost_offset(stream.id, "its name is longer than 255 bytes");
  offsets_.store(stream.id, request.reference, request.offset);
}

// StoreOffset has no response, so only the log can report a failure.
void SubscriptionSet::warn_of_lost_offset(QueueId stream, std::string_view why) {
  const BootTime now = client_.context().reactor().now();
  const catalog::QueueInfo* info = client_.context().catalog().queue(stream);
  if (info == nullptr || now < next_warning_) return;
  next_warning_ = now + offset_warning_interval;
  runtime::log_warning("connection {}: cannot store an offset for stream '{}' in vhost '{}': {}",
                       client_.name(), info->name, info->vhost, why);
}

void SubscriptionSet::query_offset(const QueryOffset& request, const catalog::QueueInfo& stream) {
  if (request.reference.size() > max_reference_bytes)
    return connection_.output.send(QueryOffsetResponse{request.correlation, Code::no_offset});
  offsets_.flush(stream.id);
  const auto answered = [this, correlation = request.correlation](
                            const Result<service::ConsumerChannel::Value>& offset) {
    if (!offset)
      return connection_.output.send(
          QueryOffsetResponse{correlation, code_of_subscription_error(offset.error())});
    connection_.output.send(QueryOffsetResponse{correlation, *offset ? Code::ok : Code::no_offset,
                                                offset->value_or(0)});
  };
  channel_.send({queue_group::ConsumerCommand::Action::read, stream.id, request.reference},
                guard_.guard(answered));
}

void SubscriptionSet::resolve_offset(const ResolveOffsetSpec& request,
                                     const catalog::QueueInfo& stream) {
  if (request.start.type == OffsetType::none)
    return connection_.output.send(
        ResolveOffsetSpecResponse{request.correlation, Code::precondition_failed});
  const auto answered = [this, correlation = request.correlation](const Result<Ordinal>& offset) {
    const Code code = offset ? Code::ok : code_of_subscription_error(offset.error());
    connection_.output.send(ResolveOffsetSpecResponse{
        correlation, code, {OffsetType::offset, offset.value_or(Ordinal()).value}});
  };
  find_start(stream.id, request.start, answered);
}

// The query counts until it is answered, even if its subscription has ended.
void SubscriptionSet::find_start(QueueId stream, OffsetSpec start, Done<Ordinal> done) {
  ++resolving_;
  auto found = [this, done = std::move(done)](const Result<Ordinal>& offset) {
    --resolving_;
    client_.work_budget().touch();
    done(offset);
  };
  find_start_offset(client_.context().log(), stream, start, guard_.guard(std::move(found)));
}

std::uint32_t SubscriptionSet::page_bytes() const {
  std::size_t bytes = std::clamp(connection_page_bytes / subscriptions_.size(), smallest_page_bytes,
                                 largest_page_bytes);
  if (client_.context().memory()->is_full(service::Pool::output)) bytes = smallest_page_bytes;
  return static_cast<std::uint32_t>(bytes);
}

void SubscriptionSet::go_on() {
  if (!sender_.go_on())
    shared_.failure = "a chunk cannot be completed, because its message has been deleted";
  if (const auto failure = std::exchange(shared_.failure, std::nullopt))
    return connection_.fail(Code::internal_error, *failure);
  if (subscriptions_.empty()) return;
  holds_chunks_ |= !client_.work_budget().may_route();
  if (holds_chunks_) return;
  const std::uint32_t bytes = page_bytes();
  const bool is_scarce = client_.context().memory()->is_full(service::Pool::output);
  slots_.set_limit(is_scarce ? 1 : connection_oversized_pages);
  auto next = subscriptions_.upper_bound(last_served_);
  for (std::size_t idle = 0; idle < subscriptions_.size() && connection_.output.has_room() &&
                             client_.work_budget().may_deliver();
       ++next) {
    if (next == subscriptions_.end()) next = subscriptions_.begin();
    ++idle;
    if (!next->second->send_chunks(bytes)) continue;
    idle = 0;
    last_served_ = next->first;
  }
}

void SubscriptionSet::on_tick(BootTime now) {
  if (subscriptions_.empty() && sender_.is_done()) return;
  sender_.on_tick();
  check_streams();
  for (const auto& [id, subscription] : subscriptions_)
    subscription->on_tick(now);
  go_on();
  // Sending resumes at the end of the turn, after the streams that failed the check are dropped.
  if (holds_chunks_ && client_.work_budget().may_route()) {
    holds_chunks_ = false;
    client_.work_budget().touch();
  }
}

// An external authorizer's answer can change without the catalog. While it is unknown or its server
// is down, the subscription continues.
void SubscriptionSet::check_streams() {
  service::Login& login = client_.login();
  const catalog::Snapshot& catalog = client_.context().catalog();
  if (std::exchange(checked_at_, catalog.index()) == catalog.index() &&
      login.permissions().external() == nullptr)
    return;
  std::set<QueueId> checked;
  for (const auto& [id, subscription] : subscriptions_) {
    if (!checked.insert(subscription->stream()).second) continue;
    const std::string& name = subscription->stream_name();
    if (catalog.queue(subscription->stream()) != nullptr) {
      const auto readable = login.attempt(
          [&] { return login.may(service::Access::read, service::Resource::queue, name); });
      if (!readable || *readable || service::is_due_to_outage(readable->error())) continue;
      runtime::log_warning("connection {}: its subscriptions to stream '{}' are ended: {}",
                           client_.name(), name, readable->error().text);
    }
    connection_.drop_stream(name);
  }
}

bool SubscriptionSet::remove_stream(std::string_view stream) {
  return std::erase_if(subscriptions_, [stream](const auto& one) {
           if (one.second->stream_name() != stream) return false;
           one.second->respond(Code::stream_not_available);
           return true;
         }) > 0;
}

void SubscriptionSet::close() {
  guard_.cut();
  offsets_.flush_all();
  subscriptions_.clear();
  shared_.failure.reset();
}

void SubscriptionSet::describe(const service::ListingRequest& request,
                               service::ClientDescription& description) const {
  for (const auto& [id, subscription] : subscriptions_)
    description.log_subscriptions.push_back(subscription->describe(request.flow));
}

}  // namespace

std::unique_ptr<SubscriptionHandler> make_subscription_handler(ConnectionContext& context) {
  return std::make_unique<SubscriptionSet>(context);
}

}  // namespace warren::stream_protocol
