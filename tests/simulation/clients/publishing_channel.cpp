#include "tests/simulation/clients/publishing_channel.h"

#include <map>
#include <utility>

#include "broker/service/channel.h"
#include "broker/service/retained/store_access.h"
#include "tests/simulation/clients/queue_kinds.h"
#include "tests/simulation/cluster.h"

namespace warren::simulation {

namespace {

// Above the keys of Groups::open(), which other clients use as publishers.
constexpr std::uint64_t first_channel_publisher = 1'000'000'000;

queue::Content encode_publication(Publication message) {
  amqp::FieldArray others;
  for (std::string& name : message.queues)
    if (message.routing_key.empty())
      message.routing_key = std::move(name);
    else
      others.values.emplace_back(std::move(name));
  if (!others.values.empty()) message.add_header("BCC", std::move(others));
  std::string encoded = amqp::encode_properties(message.properties);
  const auto owner =
      std::make_shared<std::pair<Publication, std::string>>(std::move(message), std::move(encoded));
  const auto& [kept, properties] = *owner;
  queue::Content content{owner, kept.exchange, kept.routing_key, properties, kept.body};
  content.native = kept.native;
  return content;
}

// The callbacks that a client without consumers and sockets does not need.
class PublisherSinks : public service::ClientSink,
                       public service::ChannelSink,
                       public service::PublishSink,
                       public service::DeliverySink,
                       public service::RetainedAdmission {
  void on_tick(BootTime) override {}
  void on_turn_end() override {}
  bool wants_parts() const override { return false; }
  void on_body(ChannelNumber, const Bytes&, bool) override {}
  void on_ready() override {}
  void on_returned(const queue::Content&, std::span<const Bytes>) override {}
  bool has_room() const override { return true; }
  void deliver(const service::OutgoingMessage&) override {}
  std::uint64_t written_bytes() const override { return 0; }
  bool supports_cancel_notify() const override { return true; }
  void on_cancelled(const std::string&) override {}
  std::optional<queue::FencingToken> admit_retained() override { return queue::FencingToken(); }
};

}  // namespace

Publication Publication::of(const Key& key, std::vector<std::string> queues) {
  Publication message{.queues = std::move(queues), .body = key.octets()};
  message.properties.delivery_mode = 2;
  message.properties.priority = priority_of(key.sequence);
  message.properties.type = key.sequence % 2 == 0 ? "even" : "odd";
  return message;
}

void Publication::add_header(const std::string& name, amqp::FieldValue value) {
  if (!properties.headers) properties.headers.emplace();
  properties.headers->add(name, std::move(value));
}

class PublishingChannel::Connection final : private PublisherSinks {
 public:
  Connection(World& world, const std::shared_ptr<service::ReactorContext>& context)
      : world_(world),
        client_(context, context->next_key(), "simulated", *this),
        channel_(entered_client(), ChannelNumber(1), {*this, *this, *this}) {
    channel_.publisher().enable_retained(*this);
  }
  // The reactor of a crashed process has no further turn, so nothing of this reaches a group.
  ~Connection() override { close(); }

  bool is_open() const { return channel_.is_open(); }
  bool is_ready() const { return is_open() && !channel_.is_busy() && !client_.awaits_cluster(); }
  const catalog::Snapshot& catalog() const { return client_.context().catalog(); }

  void close() {
    if (!is_open()) return;
    for (const auto& transaction : std::exchange(transactions_, {}))
      transaction->roll_back();
    channel_.close(false, [] {});
    client_.leave();
    for (auto& [tag, done] : std::exchange(unconfirmed_, {}))
      world_.after_us(0, std::bind_front(std::move(done), service::PublishResult::unknown));
  }

  void publish(const queue::Content& content, OnResult done) {
    expect(channel_.publisher().publish(service::message_of(content, false),
                                        tag_for(std::move(done)), enlist()));
    if (channel_.publisher().waiting() > 0) ++world_.tally["publish waits for a routing lease"];
  }
  void confirm_only_stored() { channel_.publisher().confirm_only_stored(); }
  void begin_upload(queue::Content content, OnResult done) {
    upload_ = content;
    content.body = {};
    expect(channel_.publisher().begin(service::message_of(content, false), tag_for(std::move(done)),
                                      enlist()));
  }
  void add_part(Bytes part) { channel_.publisher().add(std::move(part)); }
  void end_upload() { expect(channel_.publisher().end(service::message_of(upload_, false))); }

  void select_transactions() {
    expect(channel_.begin_transactions([] {}));
  }
  void begin_transaction() {
    enlisting_ =
        transactions_.emplace_back(std::make_shared<service::NamedTransaction>(client_)).get();
  }
  void commit(service::OnCommit done, Committer committer) {
    if (channel_.is_transactional()) {
      committed_ = std::move(done);
      return expect(channel_.commit([this] { std::exchange(committed_, nullptr)({}); }));
    }
    service::NamedTransaction* transaction = std::exchange(enlisting_, nullptr);
    transaction->commit(
        [this, transaction, done = std::move(done)](const service::CommitResult& result) {
          done(result);
          std::erase_if(transactions_, [&](const auto& one) { return one.get() == transaction; });
        },
        std::move(committer));
  }
  void roll_back() {
    if (channel_.is_transactional()) return expect(channel_.roll_back());
    std::exchange(enlisting_, nullptr)->roll_back();
    transactions_.pop_back();
  }

 private:
  service::Client& entered_client() {
    expect(client_.login().enter_as_operator({}, "/"));
    return client_;
  }
  void expect(const Result<void>& result) {
    if (result) return;
    if (!result.error().text.contains("x-publisher-sequence may have been lost"))
      return world_.violation("a publisher's call failed: " + result.error().text);
    ++world_.tally["numbered publish refused after a loss"];
    close();
  }
  service::Enlistment enlist() {
    return enlisting_ != nullptr ? enlisting_->enlist_publish() : nullptr;
  }
  service::PublishTag tag_for(OnResult done) {
    if (!done) return 0;
    unconfirmed_[++last_tag_] = std::move(done);
    return last_tag_;
  }

  void on_published(service::PublishTag tag, service::PublishResult result) override {
    const auto waiting = unconfirmed_.extract(tag);
    if (!waiting) return world_.violation("the result of a publish came twice");
    waiting.mapped()(result);
  }
  void on_ended(const Error&) override { close(); }
  void on_refused(const Error& error, Cause cause) override {
    using enum service::CommitState;
    close();
    if (cause != Cause::call || !committed_) return expect(std::unexpected(error));
    committed_({error.text.contains("rolled back") ? rolled_back : unknown, error.text});
  }

  World& world_;
  service::Client client_;
  service::Channel channel_;
  service::PublishTag last_tag_ = 0;
  std::map<service::PublishTag, OnResult> unconfirmed_;
  queue::Content upload_;
  std::vector<std::shared_ptr<service::NamedTransaction>> transactions_;  // without a result
  service::NamedTransaction* enlisting_ = nullptr;
  service::OnCommit committed_;  // of tx.commit
};

PublishingChannel::PublishingChannel(Cluster& cluster, Process& process, std::uint64_t reactor)
    : id_(first_channel_publisher + ++cluster.channels_opened) {
  const auto opened = std::make_shared<Connection>(cluster.world, process.context(reactor));
  process.keep(opened);
  connection_ = opened;
}

PublishingChannel::PublishingChannel(Cluster& cluster) {
  const std::vector<NodeId> nodes = cluster.serving();
  if (nodes.empty()) return;
  Process& process = *cluster.process(nodes[cluster.world.draw(0, nodes.size() - 1)]);
  *this = PublishingChannel(cluster, process, cluster.world.draw(0, 1));
}

std::shared_ptr<PublishingChannel::Connection> PublishingChannel::connection() const {
  CHECK(is_open(), "channel {} is closed", id_);
  return connection_.lock();
}

bool PublishingChannel::is_open() const {
  return !connection_.expired() && connection_.lock()->is_open();
}

bool PublishingChannel::is_ready() const {
  return is_open() && connection()->is_ready();
}

void PublishingChannel::close() {
  if (is_open()) connection()->close();
}

bool PublishingChannel::knows(QueueId queue) const {
  return connection()->catalog().queue(queue) != nullptr;
}

std::string PublishingChannel::name_of(QueueId queue) const {
  const catalog::QueueInfo* info = connection()->catalog().queue(queue);
  return info == nullptr ? std::string() : info->name;
}

void PublishingChannel::publish(Publication message, OnResult done) {
  connection()->publish(encode_publication(std::move(message)), std::move(done));
}

void PublishingChannel::confirm_only_stored() {
  connection()->confirm_only_stored();
}

void PublishingChannel::begin_upload(Publication message, OnResult done) {
  connection()->begin_upload(encode_publication(std::move(message)), std::move(done));
}

void PublishingChannel::add_part(std::string part) {
  connection()->add_part(Bytes(std::move(part)));
}

void PublishingChannel::end_upload() {
  connection()->end_upload();
}

void PublishingChannel::select_transactions() {
  connection()->select_transactions();
}

void PublishingChannel::begin_transaction() {
  connection()->begin_transaction();
}

void PublishingChannel::commit(service::OnCommit done, Committer committer) {
  connection()->commit(std::move(done), std::move(committer));
}

void PublishingChannel::roll_back() {
  connection()->roll_back();
}

}  // namespace warren::simulation
