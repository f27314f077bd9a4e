#include "broker/service/transactor.h"

#include <fmt/format.h>
#include <utility>
#include <vector>
#include "broker/service/prepared.h"

namespace warren::service {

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
  const Settings& settings = client_.broker().settings();
  Upload ahead;
  if (tx_->sends_ahead(message.body.size(), to, settings.tx_ahead_octets)) {
    ahead = upload != nullptr ? *upload
                              : Upload{queue::upload_of(order_.key(), order_.next_upload()), to};
    const Bytes body = std::exchange(message.body, {});
    sender_.send_piece(ahead, body.owner() ? body : Bytes::copy_of(body.view()));
    upload = &ahead;
  }
  ContentBlock own;
  Transaction::Published one{command_of(message, to.delay, upload, own), {}, to, message.mandatory};
  one.whole =
      upload == nullptr ? one.command.content : whole_content(one.command.content, upload->pieces);
  tx_->add(std::move(one));
  if (tx_->octets > settings.tx_octets)
    return fail(ReplyCode::precondition_failed,
                fmt::format("transaction is larger than {} bytes", settings.tx_octets));
  return {};
}

void Transactor::commit(const Then<>& then) {
  committed_ = order_.wait("tx.commit", [then](bool refused) -> Result<void> {
    if (refused) return fail(ReplyCode::precondition_failed, "partial tx completion");
    then();
    return {};
  });
  tx_->begin(0);
  for (const Transaction::Published& one : tx_->published) {
    if (one.mandatory && !one.to.found) sender_.give_back(one.whole, {});
    if (one.to.replies.empty()) continue;
    tx_->undecided += one.to.replies.size();
    sender_.send_replies(one.to, one.whole, one.mandatory, [this] { decide(true); });
  }
  submit(tx_->take_publishes(order_.origin(Purpose::transaction)));
  decide(true);
}

void Transactor::commit_settles() {
  order_.prolong();
  for (const auto& [handed, kind] : tx_->settled)
    if (handed.offset) {
      settler_.settle(handed, kind);
    } else {
      settler_.count(handed, kind);
      settler_.windows().settled(handed, kind);
    }
  submit(tx_->take_settles(order_.origin(Purpose::transaction)));
  settler_.windows().tell();
  decide(true);
}

// One log entry a group. They may complete in any order.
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
  settler_.windows().all_returned();
  std::exchange(committed_, nullptr)(refused);
}

void Transactor::roll_back() {
  std::vector<Handed> back;
  back.reserve(tx_->settled.size());
  for (const Transaction::Settled& settled : tx_->settled)
    back.push_back(settled.handed);
  settler_.unacked().restore(std::move(back));
  for (auto& [group, list] : tx_->take_back(order_.origin(Purpose::none)))
    for (queue::ClientCommand& command : list)
      client_.batch().add(group, std::move(command));
  *tx_ = Transaction();
}

}  // namespace warren::service
