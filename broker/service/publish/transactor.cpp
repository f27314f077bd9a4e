#include "broker/service/publish/transactor.h"

#include <fmt/format.h>
#include <utility>
#include <vector>
#include "broker/service/publish/prepared.h"

namespace warren::service {

namespace {
// A smaller transaction is not treated as the cause of an alarm, so it waits until the alarm ends.
constexpr std::uint64_t large_transaction_bytes = 1u << 20;
}  // namespace

void Transactor::select() {
  if (!tx_) tx_ = std::make_unique<Transaction>();
}

std::span<const Transaction::Settled> Transactor::settled() const {
  if (!tx_) return {};
  return tx_->settled;
}

Result<void> Transactor::keep(Message message, const Destinations& to, const Upload* upload) {
  if (to.empty()) tx_->commits_nothing |= commits(message.properties);
  if (to.empty() && (to.found || !message.mandatory)) return {};
  const Settings& settings = client_.context().settings();
  begin_if_first();
  const std::uint64_t message_bytes = message.raw_properties.size() + message.body.size() +
                                      (upload != nullptr ? upload->octets : 0);
  const bool keeps_bodies =
      client_.context().alarm().empty() && !load_->memory.budget().is_full(Pool::transactions);
  Upload ahead;
  if (tx_->sends_ahead(message.body.size(), to, keeps_bodies ? settings.tx_ahead_bytes : 0)) {
    ahead = upload != nullptr
                ? *upload
                : Upload{queue::upload_of(sequencer_.key(), sequencer_.next_upload()), to};
    const Bytes body = std::exchange(message.body, {});
    sender_.send_piece(ahead, body.owner() ? body : Bytes::copy_of(body.view()));
    upload = &ahead;
  }
  ContentBlock own;
  Transaction::Published one{command_of(message, to.delay, upload, own), {}, to, message.mandatory};
  one.whole =
      upload == nullptr ? one.command.content : whole_content(one.command.content, upload->pieces);
  tx_->add(std::move(one));
  if (tx_->octets > settings.tx_bytes)
    return fail(ReplyCode::precondition_failed,
                fmt::format("transaction is larger than {} bytes", settings.tx_bytes));
  return charge(message_bytes);
}

void Transactor::keep(const Handed& handed, queue::SettleKind kind) {
  begin_if_first();
  tx_->settled.push_back({handed, kind});
}

void Transactor::begin_if_first() {
  if (load_) return;
  load_ = std::make_unique<Load>(client_.context().memory());
  load_->began_in_alarm = !client_.context().alarm().empty();
}

// Only a commit frees this memory, so waiting for it could deadlock: the transaction is refused.
Result<void> Transactor::charge(std::uint64_t message_bytes) {
  load_->bytes += message_bytes;
  if (!client_.context().alarm().empty()) load_->bytes_in_alarm += message_bytes;
  Charge& memory = load_->memory;
  memory.set(tx_->octets + tx_->published.size() * sizeof(Transaction::Published));
  if (!exceeds_transaction_pool(memory)) return {};
  return fail(ReplyCode::content_too_large,
              "open transactions have used up their memory on this node; the transaction is rolled "
              "back: commit more often, or retry later");
}

// No transaction is exempt from a disk alarm, because its bodies would fill the disk further.
bool Transactor::is_exempt_from_alarm() const {
  const ReactorContext& context = client_.context();
  return load_ && !load_->began_in_alarm && !context.alarm().contains("disk") &&
         load_->bytes_in_alarm < context.settings().tx_alarm_allowance_bytes;
}

void Transactor::on_tick(BootTime now) {
  if (!load_) return;
  const ReactorContext& context = client_.context();
  if (context.alarm().empty()) load_->began_in_alarm = false;
  // The disk alarm has ended. Continue despite the memory alarm, because the commit frees memory.
  if (load_->is_blocked_by_disk && is_exempt_from_alarm()) client_.flow_control().let_pass();
  load_->is_blocked_by_disk =
      client_.flow_control().is_alarmed() && context.alarm().contains("disk");
  if (!client_.flow_control().is_alarmed() || is_committing() ||
      load_->bytes < large_transaction_bytes)
    return load_->blocked_since.reset();
  if (!load_->blocked_since) load_->blocked_since = now;
  if (now - *load_->blocked_since < context.settings().tx_blocked_timeout) return;
  sequencer_.sink().on_refused(
      {ReplyCode::content_too_large,
       fmt::format("the transaction is rolled back because the node is {}; retry later",
                   context.alarm())},
      ChannelSink::Cause::publish);
}

void Transactor::close() {
  tx_.reset();
  load_.reset();
}

void Transactor::commit(const Then<>& then) {
  committed_ = sequencer_.wait("tx.commit", [then](bool refused) -> Result<void> {
    if (refused) return fail(ReplyCode::precondition_failed, "partial tx completion");
    then();
    return {};
  });
  tx_->begin(0);
  for (const Transaction::Published& one : tx_->published) {
    if (one.mandatory && !one.to.found) sender_.give_back(one.whole, {});
    if (one.to.replies.empty()) continue;
    tx_->undecided += one.to.replies.size();
    sender_.send_replies(one.to, one.whole, one.mandatory, [this](bool) {
      sequencer_.prolong();
      decide(true);
    });
  }
  submit(tx_->take_publishes(sequencer_.origin(Purpose::transaction)));
  decide(true);
}

void Transactor::commit_settles() {
  sequencer_.prolong();
  for (const auto& [handed, kind] : tx_->settled)
    if (handed.offset) {
      ack_tracker_.settle(handed, kind);
    } else {
      ack_tracker_.count(handed, kind);
      ack_tracker_.windows().settled(handed, kind);
    }
  submit(tx_->take_settles(sequencer_.origin(Purpose::transaction)));
  ack_tracker_.windows().tell();
  decide(true);
}

// Submits one log entry per group. The entries may complete in any order.
void Transactor::submit(GroupCommands commands) {
  for (auto& [group, list] : commands)
    client_.batch().submit_whole(group, std::move(list));
}

void Transactor::on_outcome(std::uint64_t number, queue::OutcomeCode code) {
  if (tx_) decide(tx_->accepts(number, code));
}

void Transactor::decide(bool accepted) {
  if (!tx_ || tx_->undecided == 0) return;
  const Transaction::Next next = tx_->decide(accepted);
  if (next == Transaction::Next::wait) return;
  if (next == Transaction::Next::settle) return commit_settles();
  const bool refused = std::exchange(*tx_, Transaction()).refused;
  load_.reset();
  ack_tracker_.windows().all_returned();
  std::exchange(committed_, nullptr)(refused);
}

void Transactor::roll_back() {
  std::vector<Handed> back;
  back.reserve(tx_->settled.size());
  for (const Transaction::Settled& settled : tx_->settled)
    back.push_back(settled.handed);
  ack_tracker_.unacked().restore(std::move(back));
  for (auto& [group, list] : tx_->take_back(sequencer_.origin(Purpose::none)))
    for (queue::ClientCommand& command : list)
      client_.batch().add(group, std::move(command));
  *tx_ = Transaction();
  load_.reset();
}

}  // namespace warren::service
