// Publisher: accepts the messages of one channel and decides when each is routed: immediately, or
// in order once the node has a routing lease again, the user's authorizer has decided, a retained
// message has its store, and the vhost's stored bytes are measured. Owned by the channel; lives on
// its reactor.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <span>
#include <string_view>
#include <vector>
#include "broker/base/fifo.h"
#include "broker/service/backend/reply_inbox.h"
#include "broker/service/call_sequencer.h"
#include "broker/service/client.h"
#include "broker/service/publish/router.h"
#include "broker/service/publish/sender.h"
#include "broker/service/publish/transactor.h"

namespace warren::service {

class RetainedAdmission;

class Publisher {
 public:
  Publisher(Client& client, CallSequencer& sequencer, Sender& sender, Transactor& transactor,
            const ReplyInbox& replies)
      : client_(client),
        sequencer_(sequencer),
        sender_(sender),
        transactor_(transactor),
        replies_(replies),
        router_(client, sequencer.stats()) {}

  // From now on, a message whose MQTT slice has the retain flag also goes to the retained store.
  // `admission` must live until close().
  void enable_retained(RetainedAdmission& admission) { retained_admission_ = &admission; }

  SelectiveRetry& enable_selective_retry(bool is_trusted) {
    return sender_.enable_selective_retry(is_trusted);
  }
  void confirm_only_stored() { sender_.confirm_only_stored(); }

  // The id by which durable subscriptions with noLocal recognise this publisher. It must live until
  // close().
  void set_client_id(std::string_view id) { router_.set_client_id(id); }
  // From hold() until release(), messages wait unrouted, in order. The protocol uses this to create
  // their queues first. Meanwhile it may publish although its topology call makes the channel busy.
  void hold() { is_held_ = true; }
  void release();

  // A message begins to arrive. During an alarm Client::awaits_cluster() may be true from here on,
  // and the protocol waits. A message that was not announced is refused then, with 541.
  void announce();
  // Reserves the memory in which the protocol assembles the announced message, until
  // end_receiving(). For a large body it comes after begin(). The protocol may have to wait, as
  // above. Error: 311, the node has no memory for it now.
  struct Incoming {
    std::size_t head_bytes = 0;
    std::uint64_t body_bytes = 0;
    bool is_reply = false;
  };
  Result<void> begin_receiving(const Incoming& message);
  void end_receiving();
  bool is_receiving() const { return reserved_bytes_ > 0; }
  // Copies what it keeps. Errors: 403, 404, 406; 311, the vhost has reached its storage limit.
  Result<void> publish(const Message& message, PublishTag tag, const Enlistment& enlistment = {});

  // Like publish(), for a body above Settings::body_part_bytes, one message at a time. It is
  // routed by its head. Each piece must have an owner. `last` repeats the head, with the end of the
  // body.
  Result<void> begin(const Message& head, PublishTag tag, const Enlistment& enlistment = {});
  void add(Bytes piece);
  Result<void> end(const Message& last);
  bool is_uploading() const { return upload_ != nullptr || unrouted_ != nullptr; }
  // Drops the message that was begun. It gets no result. REQUIRES: is_uploading().
  void abort_upload();
  // Whether its pieces stay in memory, for a return or a direct reply.
  bool keeps_whole_body() const;

  // Whole messages that wait for a route.
  std::size_t waiting() const { return waiting_.size(); }

  // Called by the channel.
  bool is_paused() const { return is_paused_; }
  Result<void> after_routed(std::string_view call, CallSequencer::Step rest);
  void route_waiting();
  void drop_waiting();
  void on_tick(BootTime now);
  void rest();
  void close();

 private:
  struct WaitingPublish {
    queue::Content content;
    bool mandatory = false;
    bool numbered = false;  // has a publisher sequence number
    PublishTag tag = 0;
    BootTime deadline{0};
    std::vector<Bytes> pieces;  // of a large body, before the content's own bytes
    Enlistment enlistment;
  };

  // Calls `accept` with the message as the interceptors leave it.
  template <typename Accept>
  Result<void> intercepted(const Message& message, Accept accept);
  Result<void> accept_whole(const Message& message, PublishTag tag, const Enlistment& enlistment);
  Result<void> accept_head(const Message& head, PublishTag tag, const Enlistment& enlistment);
  Result<void> accept_end(const Message& last);
  Result<void> admit();
  Result<void> reserve(std::size_t bytes, Pool pool);
  bool may_route() { return waiting_.empty() && !is_held_ && client_.work_budget().may_route(); }
  // Returns nothing, and waits, if `route` needs a decision of the user's authorizer or a
  // measurement, or if the message with that native slice needs a retained store.
  template <typename Route>
  std::optional<Result<void>> attempt(std::string_view native, Route route);
  void await_authorizer();
  void await_retained_store();
  void await_measurement();
  void resume();
  bool is_retained(std::string_view native) const;
  // The router's last destinations, and the retained store if the message belongs there.
  Destinations destinations_of(const Message& message, const Enlistment& enlistment) const;
  Result<void> route_unrouted();
  Result<void> route(const Message& message, bool has_body);
  Result<void> route_whole(const Message& message, PublishTag tag, const Enlistment& enlistment);
  Result<Upload> route_upload(Message head, PublishTag tag, std::span<const Bytes> pieces,
                              const Enlistment& enlistment);
  Result<void> route_late(const WaitingPublish& publish);
  Result<void> begin_upload(const Message& head, PublishTag tag, std::span<const Bytes> pieces,
                            const Enlistment& enlistment);
  Result<void> send(const Message& message, PublishTag tag, const Destinations& to,
                    const Upload* upload, const Enlistment& enlistment);
  bool exceeds_storage_limit(const Destinations& to);
  bool only_clears_retained(const Message& message) const;
  Result<void> refuse_over_limit(const Message& message, PublishTag tag,
                                 const Enlistment& enlistment);
  WaitingPublish begin_wait(const Message& message, PublishTag tag, std::vector<Bytes> pieces,
                            const Enlistment& enlistment);
  void end_wait(const WaitingPublish& publish);

  Client& client_;
  CallSequencer& sequencer_;
  Sender& sender_;
  Transactor& transactor_;
  const ReplyInbox& replies_;
  Router router_;
  RetainedAdmission* retained_admission_ = nullptr;
  bool announced_ = false;
  bool is_paused_ = false;  // for the authorizer, the retained store or a measurement
  bool is_held_ = false;
  std::size_t reserved_bytes_ = 0;
  std::uint64_t body_bytes_ = 0;  // of the message that is being received
  Fifo<WaitingPublish> waiting_;
  // The message whose pieces are arriving, before and after it is routed.
  std::unique_ptr<WaitingPublish> unrouted_;
  std::unique_ptr<Upload> upload_;
  std::function<void()> when_routed_;
};

}  // namespace warren::service
