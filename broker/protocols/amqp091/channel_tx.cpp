// Class tx. docs/decisions/0006-transactions.md.
#include <fmt/format.h>

#include <utility>

#include "broker/protocols/amqp091/channel_inline.h"
#include "broker/protocols/amqp091/prepared.h"

namespace warren::amqp091 {

namespace {

Error not_transactional() {
  return {ReplyCode::precondition_failed, "channel is not transactional"};
}

}  // namespace

// What was published before, and waits for a lease, is no part of the transaction.
template <>
Channel::Done Channel::on(const amqp::TxSelect& method) {
  if (confirms_.selected())
    return warren::fail(ReplyCode::precondition_failed, "cannot switch from confirm to tx mode");
  return after_held(method.info, [this]() -> Done {
    if (!tx_) tx_.emplace();
    write(amqp::TxSelectOk{});
    return {};
  });
}

template <>
Channel::Done Channel::on(const amqp::TxCommit& method) {
  if (!tx_) return std::unexpected(not_transactional());
  return after_held(method.info, [this, info = method.info]() -> Done {
    tx_->begin(begin_wait(info));
    commit_publishes();
    return {};
  });
}

template <>
Channel::Done Channel::on(const amqp::TxRollback&) {
  if (!tx_) return std::unexpected(not_transactional());
  drop_held();
  std::vector<Handed> back;
  back.reserve(tx_->settled.size());
  for (const Transaction::Settled& settled : tx_->settled)
    back.push_back(settled.handed);
  unacked_.restore(std::move(back));
  for (auto& [group, list] : tx_->take_back({key_, origin_tag(CommandKind::settled)}))
    for (queue::ClientCommand& command : list)
      connection_.batch().add(group, std::move(command));
  *tx_ = Transaction();
  connection_.touch();
  write(amqp::TxRollbackOk{});
  return {};
}

// `upload`: as for enqueue().
Channel::Done Channel::keep(amqp::PublishedMessage message, const queue::Content* kept,
                            const Destinations& to, const Upload* upload) {
  if (to.empty()) tx_->commits_nothing |= commits(message.properties);
  if (to.empty() && (to.found || !message.mandatory)) return {};
  const Settings& settings = connection_.hub().settings;
  Upload ahead;
  if (tx_->sends_ahead(message.body.size(), to, settings.tx_ahead_octets)) {
    ahead = upload != nullptr
                ? *upload
                : Upload{Upload::Way::ahead, false, queue::upload_of(key_, ++last_upload_), to};
    add_piece(ahead, std::exchange(message.body, {}));
    upload = &ahead;
    kept = nullptr;
  }
  Transaction::Published one;
  one.command = make_command(message, kept, to, upload);
  one.whole = upload != nullptr && !upload->pieces.empty()
                  ? whole_content(message, one.command.content, upload->pieces)
                  : one.command.content;
  one.to = to;
  one.mandatory = message.mandatory;
  tx_->add(std::move(one));
  if (tx_->octets > settings.tx_octets)
    return warren::fail(ReplyCode::precondition_failed,
                        fmt::format("transaction is larger than {} bytes", settings.tx_octets));
  return {};
}

// One batch, and so one log entry, a group. They may complete in any order.
void Channel::commit_publishes() {
  for (const Transaction::Published& one : tx_->published) {
    if (one.mandatory && !one.to.found) return_content(one.whole);
    if (one.to.replies.empty()) continue;
    tx_->undecided += one.to.replies.size();
    send_replies(one.to, one.whole, one.mandatory, {});
  }
  for (auto& [group, list] : tx_->take_publishes({key_, origin_tag(CommandKind::transaction)}))
    connection_.submit_whole(group, std::move(list));
  tx_decided(true);
}

void Channel::commit_settles() {
  wait_deadline_ = connection_.hub().reactor.now() + connection_.hub().settings.synchronous_timeout;
  for (const auto& [handed, kind] : tx_->settled)
    if (handed.offset)
      settle_handed(handed, kind);
    else
      windows_.settled(handed, kind);
  for (auto& [group, list] : tx_->take_settles({key_, origin_tag(CommandKind::transaction)}))
    connection_.submit_whole(group, std::move(list));
  windows_.tell();
  tx_decided(true);
}

// One outcome of the phase that is on.
void Channel::tx_decided(bool accepted) {
  if (!tx_ || tx_->undecided == 0) return;
  const Transaction::Next next = tx_->decide(accepted);
  if (next == Transaction::Next::wait) return;
  if (next == Transaction::Next::settle) return commit_settles();
  const Transaction ended = std::exchange(*tx_, Transaction());
  windows_.all_returned();
  if (!end_wait(ended.wait)) return;
  if (!ended.refused) write(amqp::TxCommitOk{});
  after_wait(ended.refused
                 ? Done(warren::fail(ReplyCode::precondition_failed, "partial tx completion"))
                 : Done());
}

// RabbitMQ's, too: what a client sends while its commit is under way is not in order.
bool Channel::breaks_into_commit(const amqp::Frame& frame) const {
  if (!tx_ || tx_->phase == Transaction::Phase::open || frame.type != amqp::FrameType::method)
    return false;
  return amqp::peek_method(frame.payload).key() != amqp::ChannelClose::info.key();
}

}  // namespace warren::amqp091
