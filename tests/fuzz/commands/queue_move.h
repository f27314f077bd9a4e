// QueueMove: one attempt to move a queue, with the commands that queue_group::QueueMover sends. It
// continues the copy that an earlier attempt has left.
#pragma once

#include <string>
#include <utility>

#include "broker/queue/moves/move_payloads.h"
#include "broker/queue/moves/moved_state.h"
#include "tests/fuzz/commands/checked_group.h"

namespace warren::fuzz {

class QueueMove {
 public:
  QueueMove(CheckedGroup& source, CheckedGroup& target, QueueId id, CatalogIndex epoch)
      : source_(source),
        target_(target),
        queue_(*source.machine().find(id)),
        epoch_(epoch),
        shift_ms_(static_cast<std::int64_t>(target.state().stamp().value -
                                            source.state().stamp().value)) {}

  // Returns true if the queue is in the target group afterwards.
  bool run(Choices& draw) {
    const QueueId id = queue_.id;
    if (queue_.sealed || source_.machine().transactions().concerns(id)) return false;
    source_.send({step(Action::pause), step(Action::drained)});
    copy_messages();
    if (draw.one_in(4)) return give_up(draw);
    complete();
    if (draw.one_in(4)) return give_up(draw);
    if (draw.one_in(2)) target_.snapshot();
    if (draw.one_in(2)) target_.restart();
    ByteWriter settings;
    queue_.settings->encode(settings);
    target_.apply({.creates = {{id, settings.take()}}});
    CHECK(target_.machine().find(queue::copy_id_of(id)) == nullptr, "the copy was not accepted");
    CHECK(target_.machine().find(id)->messages.size() >= queue_.messages.size());
    if (draw.one_in(2)) target_.send({step(Action::claimed)});
    source_.apply({.removed = {{id, epoch_}}});
    return true;
  }

 private:
  using Action = queue::MoveAction;

  queue::MoveStep step(Action action, std::string payload = {}) const {
    return {{}, action, queue_.id, epoch_, std::move(payload)};
  }

  bool give_up(Choices& draw) {
    source_.send({step(Action::resume)});
    if (draw.one_in(4)) target_.send({step(Action::discard)});
    return false;
  }

  void copy_messages() {
    commands_ = {step(Action::start, queue::CopyStart{CatalogIndex(1), shift_ms_}.encode())};
    const auto copy_aside = [this](MessageId id, std::uint32_t size) {
      if (id.entry)
        add_page(Action::copy_aside, {{}, {{Ordinal(1), id, size}}, {queue::OrderKey()}});
    };
    queue::for_each_aside(queue_, copy_aside);
    if (const auto* dead = source_.machine().dead_letters().find(queue_.id))
      for (const queue::DeadLetter& letter : dead->letters)
        copy_aside(letter.message, letter.size);
    queue_.messages.for_each_level([this](queue::LevelNumber number, const queue::Level& level) {
      Ordinal from = queue::first_of(number);
      level.messages.for_each(from, [&](const queue::Message& message) {
        add_page(Action::copy, {from, {message}, {level.messages.key_of(message.ordinal)}});
        from = message.ordinal.next();
        return true;
      });
    });
    target_.send(commands_);
  }

  void add_page(Action action, queue::CopiedPage page) {
    if (source_.machine().large_bodies().parts_of(page.messages.front().id) != nullptr) {
      page.upload = queue::upload_of(2, 0);
      page.upload_bytes = 4;
      commands_.emplace_back(queue::Part{{}, page.upload, {.body = "part"}});
    }
    commands_.emplace_back(queue::Publish());
    commands_.emplace_back(step(action, page.encode()));
  }

  void complete() {
    queue::MovedState state{shift_ms_, source_.machine().term(), {source_.session()}};
    queue_.messages.for_each_level([&](queue::LevelNumber number, const queue::Level& level) {
      state.seen[number] = std::min(level.mark.committed, level.next);
    });
    state.capture(source_.machine(), queue_);
    target_.send({step(Action::trim, queue::LiveRuns::of(queue_.messages).encode()),
                  step(Action::add_state, state.encode()), step(Action::complete)});
  }

  CheckedGroup &source_, &target_;
  const queue::QueueRecord& queue_;
  const CatalogIndex epoch_;
  const std::int64_t shift_ms_;
  Commands commands_;
};

}  // namespace warren::fuzz
