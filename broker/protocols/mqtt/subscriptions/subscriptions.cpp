#include "broker/protocols/mqtt/subscriptions/subscriptions.h"

#include <string>
#include <utility>
#include <vector>

#include "broker/protocols/mqtt/session/mqtt_queues.h"
#include "broker/service/client_description.h"

namespace warren::mqtt {

namespace {

constexpr ChannelNumber subscriptions_channel{2};

}  // namespace

Subscriptions::Subscriptions(ConnectionContext& context)
    : context_(context),
      writer_(context),
      in_flight_(context, channel_),
      reader_(context, table_, channel_, in_flight_, writer_),
      channel_(context.client, subscriptions_channel, {*this, *this, reader_}) {}

void Subscriptions::resume() {
  in_flight_.resume();
  load();
}

// Only a node with a routing lease has applied every change that an earlier connection has made.
void Subscriptions::load() {
  const service::ReactorContext& node = context_.client.context();
  is_loading_ = !node.definitions().may_route();
  if (is_loading_) return node.definitions().when_routable(guard_.guard([this] { load(); }));
  const std::string& vhost = context_.client.login().vhost();
  const auto add = [this](const catalog::BindingInfo& binding) {
    if (binding.source == context_.settings.exchange)
      table_.put(subscription_of(binding, context_.settings.sparkplug));
  };
  for (Qos qos = 0; qos <= 1; ++qos)
    node.catalog().mqtt_bindings().visit(vhost, mqtt_queue_name(context_.client_id, qos), add);
  reader_.request_update();
}

// A PUBLISH or a DISCONNECT must not overtake a change, and an ack needs the channel.
bool Subscriptions::holds_back(PacketType type) {
  const bool is_ack =
      type == PacketType::puback || type == PacketType::pubrec || type == PacketType::pubcomp;
  const bool may_pass = type == PacketType::subscribe || type == PacketType::unsubscribe ||
                        type == PacketType::pingreq || (is_ack && change_ && !channel_.is_busy());
  is_holding_back_ = !may_pass && is_busy();
  return is_holding_back_;
}

void Subscriptions::subscribe(const Subscribe& packet) {
  for (const Subscribe::Entry& entry : packet.entries)
    if (entry.options.no_local && entry.filter.starts_with("$share/"))
      return context_.fail(ReasonCode::protocol_error, "a shared subscription cannot be No Local");
  waiting_.add(packet);
}

void Subscriptions::begin_waiting() {
  if (!waiting_.empty() && !is_changing() && !context_.output.is_finished()) begin_change();
}

void Subscriptions::begin_change() {
  reader_.request_update();
  change_ = std::make_unique<SubscriptionChange>(context_, table_,
                                                 waiting_.take_batch(context_.settings.sparkplug));
}

// A client may close its socket without waiting for the answers, and its session keeps the changes.
bool Subscriptions::finish() {
  // A successor with Clean Start deletes the queues once this connection has left the session.
  if (change_ && change_->awaits_catalog()) return false;
  if (context_.session_expiry_seconds == 0 || context_.output.is_finished() || is_loading_)
    return true;
  // A closing client gets no further answer from its authorizer.
  if (change_ && !change_->is_done()) return change_->awaits_authorizer();
  if (waiting_.empty()) return true;
  begin_change();
  return false;
}

void Subscriptions::flush() {
  if (!is_changing() || finish_change()) {
    if (replay_ && may_replay() && !replay_->advance()) replay_.reset();
    if (!replay_) reader_.go_on();
    begin_waiting();
  }
  reader_.flush();
}

// Retained messages do not pass through the channel, which makes these checks for other messages.
bool Subscriptions::may_replay() {
  service::hold_without_lease(context_.client);
  if (context_.client.work_budget().holds_deliveries()) return false;
  channel_.subscriber().cancel_unreadable();
  return !reader_.needs_update();
}

// Returns false while it waits for the cluster.
bool Subscriptions::finish_change() {
  if (is_loading_ || (change_ && !change_->is_done())) return false;
  reader_.update_consumers();
  if (reader_.needs_update()) return false;
  if (!change_) return true;
  if (const std::vector<std::string> filters = change_->take_retained_filters(); !filters.empty()) {
    if (!replay_) replay_ = std::make_unique<RetainedReplay>(context_, table_, in_flight_, writer_);
    replay_->add(filters);
  }
  // The first page fixes the end of the scan, so a publish after SUBACK arrives only live.
  if (replay_ && replay_->awaits_first_page()) return false;
  std::exchange(change_, nullptr)->answer();
  return true;
}

void Subscriptions::on_refused(const Error& error, Cause /*cause*/) {
  reader_.fail(error);
}

void Subscriptions::rest() {
  writer_.rest();
  channel_.rest();
}

void Subscriptions::close() {
  guard_.cut();
  change_.reset();
  in_flight_.close();
  replay_.reset();
  reader_.close();
  channel_.close(context_.output.is_open(), [] {});
}

void Subscriptions::describe(const service::ListingRequest& request,
                             service::ClientDescription& description) const {
  description.channels.push_back(
      service::describe_channel(context_.client, channel_, subscriptions_channel, request));
}

}  // namespace warren::mqtt
