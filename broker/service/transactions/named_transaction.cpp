#include "broker/service/transactions/named_transaction.h"

#include <fmt/format.h>
#include <algorithm>
#include <variant>

#include "broker/service/client.h"
#include "broker/service/consume/ack_tracker.h"
#include "broker/service/publish/message_headers.h"
#include "broker/service/publish/sender.h"

namespace warren::service {

namespace {

// What a settle and an upload count towards Settings::tx_bytes.
constexpr std::size_t enlisted_item_bytes = 128;

void append_settle(GroupCommands& commands, const Handed& handed, const EnlistedSettle& settle) {
  std::vector<queue::ClientCommand>& list = commands_of(commands, handed.group);
  auto* last = list.empty() ? nullptr : std::get_if<queue::Settle>(&list.back());
  if (last != nullptr && last->queue == handed.queue && last->kind == settle.kind &&
      last->annotations == settle.annotations)
    return last->messages.push_back(handed.held);
  list.emplace_back(
      queue::Settle{{}, handed.queue, settle.kind, {handed.held}, settle.annotations});
}

// Returns false if a message that needs a queue would reach nobody. A group is left out if all its
// queues are gone, because it may have been lost with its node.
bool drop_deleted_targets(Transaction& transaction, const catalog::Snapshot& catalog) {
  const auto exists = [&catalog](QueueId queue) { return catalog.queue(queue) != nullptr; };
  const auto is_gone = [&exists](const Target& target) {
    return std::ranges::none_of(target.queues, exists);
  };
  for (Transaction::Published& one : transaction.published) {
    auto& groups = one.to.groups;
    if (one.mandatory && one.to.found && one.to.replies.empty() &&
        std::ranges::all_of(groups, is_gone))
      return false;
    groups.erase(std::remove_if(groups.begin(), groups.end(), is_gone), groups.end());
  }
  return true;
}

}  // namespace

EnlistedPublish::~EnlistedPublish() {
  if (!is_finished_) transaction_->on_publish_ended(false);
}

void EnlistedPublish::finish() {
  if (!std::exchange(is_finished_, true)) transaction_->on_publish_ended(true);
}

NamedTransaction::NamedTransaction(Client& client)
    : client_(&client),
      groups_(client.context().groups()),
      memory_(client.context().memory(), Pool::transactions),
      timer_(client.context().reactor()) {}

Enlistment NamedTransaction::enlist_publish() {
  ++announced_;
  return std::make_shared<EnlistedPublish>(shared_from_this());
}

// A waiting commit continues in a task of its own, because the caller may be closing a channel.
void NamedTransaction::on_publish_ended(bool is_finished) {
  --announced_;
  if (client_ == nullptr) return;
  if (!is_finished) set_failure("one of its messages was refused");
  if (is_accepting()) charge();
  if (announced_ == 0 && done_) timer_.start(BootTime(0), [this] { submit(); });
}

queue::UploadId NamedTransaction::begin_upload(const Destinations& to) {
  if (!upload_key_) upload_key_ = GroupKey(groups_, nullptr);
  const queue::UploadId id = queue::upload_of(upload_key_.value(), ++last_upload_);
  for (const Target& target : to.groups)
    uploads_.emplace(id, target.group);
  return id;
}

void NamedTransaction::keep(Sender& sender, Message message, const Destinations& to,
                            const Upload* upload, QueueNeed need) {
  if (!is_accepting()) return;
  if (need == QueueNeed::always && !to.found)
    return set_failure(fmt::format("its message for '{}' reached no queue", message.routing_key));
  if (to.empty()) return;
  // A direct reply is sent after the commit, so the commit waits to hear that its receiver exists.
  if (need == QueueNeed::always && to.groups.empty())
    groups_.reply({to.replies.front(), std::nullopt}, [query = enlist_publish()](bool exists) {
      NamedTransaction& self = query->transaction();
      if (!exists && self.is_accepting()) self.set_failure("the receiver of its reply has gone");
      query->finish();
    });
  const ReactorContext& context = client_->context();
  const bool keeps_bodies =
      context.alarm().empty() && !memory_.budget().is_full(Pool::transactions);
  Upload ahead;
  if (publishes_.sends_ahead(message.body.size(), to,
                             keeps_bodies ? context.settings().tx_ahead_bytes : 0)) {
    ahead = upload != nullptr ? *upload : Upload{begin_upload(to), to};
    const Bytes body = std::exchange(message.body, {});
    sender.send_piece(ahead, body.owner() ? body : Bytes::copy_of(body.view()));
    upload = &ahead;
  }
  ContentBlock own;
  Transaction::Published one{command_of(message, to, upload, own), {}, to};
  one.mandatory = need != QueueNeed::never;
  if (one.command.preparation.is_certain() || one.command.restored)
    return set_failure("a prepared or restored message cannot be part of a transaction");
  one.whole =
      upload == nullptr ? one.command.content : whole_content(one.command.content, upload->pieces);
  if (upload != nullptr) uploads_.erase(upload->id);
  for (const peers::ReplyAddress& address : to.replies)
    replies_.push_back({address, without_bcc(one.whole)});
  sender.storage_gate().charge(storage_, to,
                               one.command.content.size() + one.command.upload_octets);
  publishes_.add(std::move(one));
}

void NamedTransaction::refuse_over_limit() {
  if (!is_accepting()) return;
  is_over_limit_ = true;
  set_failure(std::string(storage_limit_reason));
}

void NamedTransaction::keep(const CallSequencer& channel, AckTracker& tracker,
                            EnlistedSettle settle) {
  if (!is_accepting() && !settle.on_rollback) return;
  if (!is_accepting()) std::string().swap(settle.annotations);
  settle_bytes_ += enlisted_item_bytes + settle.annotations.size();
  const std::pair key(channel.key(), settle.tag);
  settles_[key] = {channel.callbacks().watch(), &tracker, std::move(settle), {}};
  if (is_accepting()) charge();
}

void NamedTransaction::charge() {
  const std::size_t bytes =
      publishes_.octets + settle_bytes_ + uploads_.size() * enlisted_item_bytes;
  const std::uint64_t limit = client_->context().settings().tx_bytes;
  if (bytes > limit) return set_failure(fmt::format("it is larger than {} bytes", limit));
  memory_.set(bytes + publishes_.published.size() * sizeof(Transaction::Published) +
              settles_.size() * sizeof(KeptSettle));
  if (exceeds_transaction_pool(memory_))
    set_failure("open transactions have used up their memory on this node");
}

// Frees everything but the settles that the rollback needs.
void NamedTransaction::set_failure(std::string reason) {
  if (!failure_.empty()) return;
  failure_ = std::move(reason);
  storage_.release_all();
  for (auto& [group, drops] : publishes_.take_back({upload_key_.value(), 0}))
    for (queue::ClientCommand& drop : drops)
      client_->batch().add(group, std::move(drop));
  replies_.clear();
  std::erase_if(settles_, [](const auto& item) { return !item.second.settle.on_rollback; });
  for (auto& [key, kept] : settles_)
    std::string().swap(kept.settle.annotations);
  memory_.set(settles_.size() * sizeof(KeptSettle));
}

// Drops the uploads of aborted and unfinished messages.
void NamedTransaction::drop_uploads() {
  for (const auto& [id, group] : std::exchange(uploads_, {}))
    client_->batch().add(group, queue::DropUpload{{upload_key_.value(), 0}, id});
  client_->batch().flush();
}

void NamedTransaction::close_upload_key() {
  upload_key_ = {};
}

void NamedTransaction::roll_back() {
  if (client_ == nullptr) return;
  timer_.cancel();
  set_failure("the client has rolled it back");
  for (const auto& [key, kept] : std::exchange(settles_, {})) {
    if (kept.channel.expired() || !kept.settle.on_rollback) continue;
    kept.tracker->unacked().take(kept.settle.tag, false, [&](const Handed& handed) {
      kept.tracker->settle(handed, *kept.settle.on_rollback);
    });
  }
  drop_uploads();
  close_upload_key();
  memory_.set(0);
  client_ = nullptr;
}

void NamedTransaction::commit(OnCommit done, Committer committer) {
  committer_ = std::move(committer);
  done_ = std::move(done);
  if (announced_ == 0 || !failure_.empty()) return submit();
  timer_.start(client_->context().settings().publish_timeout, [this] { submit(); });
}

void NamedTransaction::submit() {
  const std::shared_ptr<NamedTransaction> self = shared_from_this();
  if (announced_ > 0) set_failure("one of its messages was not complete or not routed in time");
  if (!committer_ && !drop_deleted_targets(publishes_, client_->context().catalog()))
    set_failure("the queue of one of its messages was deleted");
  if (!holds_deliveries())
    set_failure("a message that it settles was requeued or settled in the meantime");
  if (!failure_.empty()) {
    roll_back();
    CommitResult result{CommitState::rolled_back, failure_};
    if (is_over_limit_) result.refusal = queue::TransactionRefusal::full;
    return done_(result);
  }
  GroupCommands commands = publishes_.take_publishes({});
  take_settles(commands);
  drop_uploads();
  client_ = nullptr;
  OnCommit finish = [self](const CommitResult& result) { self->on_result(result); };
  if (committer_) return committer_(std::move(commands), std::move(finish));
  if (commands.empty()) return on_result({});
  groups_.commit(std::move(commands), std::move(finish));
}

bool NamedTransaction::holds_deliveries() const {
  for (const auto& [key, kept] : settles_) {
    if (kept.channel.expired()) return false;
    const Handed* handed = kept.tracker->unacked().find(kept.settle.tag);
    if (handed == nullptr || handed->refused) return false;
  }
  return true;
}

void NamedTransaction::take_settles(GroupCommands& commands) {
  for (auto& [key, kept] : settles_)
    kept.tracker->unacked().take(kept.settle.tag, false, [&](const Handed& handed) {
      kept.handed = handed;
      kept.settle.kind = kept.tracker->effective_kind(handed, kept.settle.kind);
      if (!handed.offset) append_settle(commands, handed, kept.settle);
    });
}

// Direct replies and the positions of stream consumers are in no log entry of the transaction.
void NamedTransaction::on_result(const CommitResult& result) {
  storage_.release_all();
  close_upload_key();
  if (result.state == CommitState::unknown) return done_(result);
  const bool committed = result.state == CommitState::committed;
  if (committed)
    for (peers::DirectReply& reply : std::exchange(replies_, {}))
      groups_.reply(std::move(reply), [charged = shared_from_this()](bool) {});
  for (const auto& [key, kept] : std::exchange(settles_, {})) {
    if (kept.channel.expired()) continue;
    const queue::SettleKind kind = committed ? kept.settle.kind : queue::SettleKind::requeue_lost;
    if (kept.handed.offset)
      kept.tracker->settle(kept.handed, kind);
    else
      kept.tracker->count(kept.handed, kind);
    if (kept.settle.on_settled) kept.settle.on_settled(committed);
  }
  done_(result);
}

}  // namespace warren::service
