// NamedTransaction: publishes and settles from any channels of one client, which take effect
// together or not at all. It buffers them until Groups::commit(). Shared by its protocol and its
// unfinished work; lives on the client's reactor.
// docs/internals/decisions/0026-atomic-transactions.md.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "broker/runtime/timer.h"
#include "broker/service/backend/group_key.h"
#include "broker/service/backend/groups.h"
#include "broker/service/memory/memory_budget.h"
#include "broker/service/message.h"
#include "broker/service/publish/transaction.h"
#include "broker/service/storage_limit/storage_account.h"
#include "broker/service/transactions/commit_result.h"

namespace warren::service {

class AckTracker;
class CallSequencer;
class Client;
class NamedTransaction;
class Sender;

// When the lack of a queue for a message fails its transaction.
enum class QueueNeed : std::uint8_t {
  if_routed,  // its queues are deleted before the commit; its sender learns if it is unroutable
  always,     // also if it is unroutable
  never,      // it is for whoever subscribes
};

// Announces one message of a transaction, and is passed to the Publisher with it. A commit waits
// for the message, and fails if this object is destroyed before finish(). A message that is refused
// or dropped anywhere on its way therefore fails its transaction.
class EnlistedPublish {
 public:
  explicit EnlistedPublish(std::shared_ptr<NamedTransaction> transaction)
      : transaction_(std::move(transaction)) {}
  EnlistedPublish(const EnlistedPublish&) = delete;
  EnlistedPublish& operator=(const EnlistedPublish&) = delete;
  ~EnlistedPublish();

  NamedTransaction& transaction() const { return *transaction_; }
  QueueNeed queue_need() const { return queue_need_; }
  void set_queue_need(QueueNeed need) { queue_need_ = need; }
  // The message was routed, or its sender has aborted it.
  void finish();

 private:
  const std::shared_ptr<NamedTransaction> transaction_;
  QueueNeed queue_need_ = QueueNeed::if_routed;
  bool is_finished_ = false;
};

// A delivery's outcome in a transaction. The delivery stays unacknowledged until the commit.
struct EnlistedSettle {
  DeliveryTag tag;
  queue::SettleKind kind = queue::SettleKind::ack;
  std::string annotations;  // see queue::Settle
  // How a rollback settles the delivery. If unset, the client keeps it.
  std::optional<queue::SettleKind> on_rollback;
  // Optional. Called if the channel is open when a commit has settled or requeued the delivery.
  std::function<void(bool committed)> on_settled;
};

class NamedTransaction : public std::enable_shared_from_this<NamedTransaction> {
 public:
  // `client` must live until roll_back() is called or the commit has a result.
  explicit NamedTransaction(Client& client);

  Enlistment enlist_publish();
  // Replaces Groups::commit(), for a caller that adds work of its own. It is called even if there
  // are no commands, or if a message's queues have been deleted.
  using Committer = std::function<void(GroupCommands, OnCommit)>;
  // `done` may run before this returns. REQUIRES: neither call was made before.
  void commit(OnCommit done, Committer committer = {});
  // Does nothing if a commit has already been sent to the groups.
  void roll_back();

  // The rest is called by channels. False if further messages are discarded.
  bool is_accepting() const { return client_ != nullptr && failure_.empty(); }
  // Uploads belong to the transaction, because their channel may close first.
  // REQUIRES: is_accepting().
  queue::UploadId begin_upload(const Destinations& to);
  // A message that exceeds a limit makes the commit fail.
  void keep(Sender& sender, Message message, const Destinations& to, const Upload* upload,
            QueueNeed need = QueueNeed::if_routed);
  // The vhost's storage limit has refused a message. The commit fails with the refusal `full`.
  void refuse_over_limit();
  // Replaces an earlier outcome of the same delivery.
  void keep(const CallSequencer& channel, AckTracker& tracker, EnlistedSettle settle);

 private:
  friend class EnlistedPublish;
  struct KeptSettle {
    std::weak_ptr<const void> channel;  // expires when it is closed
    AckTracker* tracker = nullptr;
    EnlistedSettle settle;
    Handed handed;  // set by the commit
  };

  void on_publish_ended(bool is_finished);
  void charge();
  void set_failure(std::string reason);
  void drop_uploads();
  void close_upload_key();
  void submit();
  bool holds_deliveries() const;
  void take_settles(GroupCommands& commands);
  void on_result(const CommitResult& result);

  Client* client_;  // null once it is submitted or rolled back
  Groups& groups_;
  Transaction publishes_;
  std::vector<peers::DirectReply> replies_;
  std::map<std::pair<std::uint64_t, DeliveryTag>, KeptSettle> settles_;  // by channel key and tag
  std::size_t settle_bytes_ = 0;
  std::size_t announced_ = 0;  // unfinished EnlistedPublish objects
  GroupKey upload_key_;
  std::uint32_t last_upload_ = 0;
  std::multimap<queue::UploadId, GroupId> uploads_;  // that no kept publish names
  std::string failure_;                              // if set, it can only be rolled back
  Charge memory_;
  StorageCharge storage_;
  bool is_over_limit_ = false;
  OnCommit done_;
  Committer committer_;
  runtime::Timer timer_;  // limits the commit's wait for announced messages
};

}  // namespace warren::service
