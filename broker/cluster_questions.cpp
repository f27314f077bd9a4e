// Cluster: what nodes ask each other once, beside the streams.
#include <atomic>
#include <mutex>
#include <utility>

#include "broker/cluster.h"

namespace warren::cluster {

namespace {

constexpr Milliseconds short_time(1000);
// A node that is silent for so long has no lease any more.
constexpr Milliseconds long_time(5000);
constexpr std::uint32_t rows_version = 3;  // of broker/inspect/listings.h as rows

using Questions = proto::Cluster::StubInterface::async_interface;
template <typename Request, typename Reply>
using Question = void (Questions::*)(grpc::ClientContext*, const Request*, Reply*,
                                     std::function<void(grpc::Status)>);

// `done` gets the answer, on any thread; null: there was none in time.
template <typename Request, typename Reply>
void ask(PendingCalls& calls, std::unique_ptr<proto::Cluster::Stub> stub, Milliseconds timeout,
         Question<Request, Reply> question, std::type_identity_t<Request> request,
         std::type_identity_t<std::function<void(Reply*)>> done) {
  struct Call {
    grpc::ClientContext context;
    Request request;
    Reply reply;
    std::unique_ptr<proto::Cluster::Stub> stub;
  };
  auto call = std::make_shared<Call>();  // kept alive by its own completion
  call->request = std::move(request);
  call->stub = std::move(stub);
  if (!call->stub || !calls.begin(call->context)) return done(nullptr);
  call->context.set_deadline(std::chrono::system_clock::now() + timeout);
  (call->stub->async()->*question)(
      &call->context, &call->request, &call->reply,
      [&calls, call, done = std::move(done)](const grpc::Status& status) {
        done(status.ok() ? &call->reply : nullptr);
        calls.end(call->context);
      });
}

// What so many nodes answer, handed over once all have.
class Answers {
 public:
  Answers(std::size_t nodes, std::function<void(std::vector<std::string>)> done)
      : left_(nodes), done_(std::move(done)) {}

  void add(std::string answer) {
    std::unique_lock lock(mutex_);
    answers_.push_back(std::move(answer));
    if (--left_ != 0) return;
    lock.unlock();
    done_(std::move(answers_));
  }

 private:
  std::mutex mutex_;
  std::vector<std::string> answers_;
  std::size_t left_;
  const std::function<void(std::vector<std::string>)> done_;
};

}  // namespace

void Cluster::ask_lease(NodeId leader, proto::LeaseRequest request,
                        std::function<void(proto::LeaseReply)> done) {
  ask(calls_, peers_->cluster_stub(leader), short_time, &Questions::Lease, std::move(request),
      [this, done = std::move(done)](proto::LeaseReply* reply) {
        post_to_keeper([reply = reply ? std::move(*reply) : proto::LeaseReply(),
                        done](CatalogKeeper&) mutable { done(std::move(reply)); });
      });
}

void Cluster::report_applied(NodeId leader, proto::AppliedRequest request,
                             std::function<void()> done) {
  ask(calls_, peers_->cluster_stub(leader), short_time, &Questions::Applied, std::move(request),
      [this, done = std::move(done)](proto::AppliedReply*) {
        post_to_keeper([done](CatalogKeeper&) { done(); });
      });
}

void Cluster::inspect(proto::InspectRequest request,
                      std::function<void(proto::InspectReply)> done) {
  if (!lanes_up_ || request.version() != rows_version) return done(proto::InspectReply());
  local_rows_(request.kind(), [done = std::move(done)](std::string rows) {
    proto::InspectReply reply;
    reply.set_rows(std::move(rows));
    done(std::move(reply));
  });
}

void Cluster::gather_rows(const std::string& kind,
                          std::function<void(std::vector<std::string>)> done) {
  const std::vector<NodeId> nodes = reachable_nodes();
  auto answers = std::make_shared<Answers>(nodes.size(), std::move(done));
  local_rows_(kind, [answers](std::string rows) { answers->add(std::move(rows)); });
  proto::InspectRequest request;
  request.set_kind(kind);
  request.set_version(rows_version);
  for (NodeId node : nodes)
    if (node != self())
      ask(calls_, peers_->cluster_stub(node), short_time, &Questions::Inspect, request,
          [answers](proto::InspectReply* reply) {
            answers->add(reply ? std::move(*reply->mutable_rows()) : std::string());
          });
}

// Connections hand over what they have routed at the end of their reactor's turn.
void Cluster::decided(proto::DecidedRequest request,
                      std::function<void(proto::DecidedReply)> done) {
  if (!lanes_up_) return done(proto::DecidedReply());
  const GroupId group(request.group());
  auto left = std::make_shared<std::atomic<std::size_t>>(doors_.size());
  auto handed_over = [this, group, left, done = std::move(done)] {
    if (left->fetch_sub(1) != 1) return;
    Lane& lane = lane_of(group);
    lane.reactor().post([&lane, group, done] {
      lane.when_decided(group, long_time, [done] { done(proto::DecidedReply()); });
    });
  };
  for (auto& door : doors_)
    door->reactor().post(
        [&reactor = door->reactor(), handed_over] { reactor.at_turn_end(handed_over); });
}

void Cluster::when_all_decided(GroupId group, std::function<void()> done) {
  const std::vector<NodeId> nodes = reachable_nodes();
  auto answers = std::make_shared<Answers>(
      nodes.size(), [done = std::move(done)](const std::vector<std::string>&) { done(); });
  proto::DecidedRequest request;
  request.set_group(group.value);
  decided(request, [answers](const proto::DecidedReply&) { answers->add({}); });
  for (NodeId node : nodes)
    if (node != self())
      ask(calls_, peers_->cluster_stub(node), long_time, &Questions::Decided, request,
          [answers](proto::DecidedReply*) { answers->add({}); });
}

}  // namespace warren::cluster
