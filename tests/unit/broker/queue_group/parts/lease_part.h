// LeasePart: a replicated part that only tests have. A session acquires a numbered lease on a queue
// for some time. The lease ends when it is released, or with its session or its queue. The leader
// reports expired leases, and lets a query wait until a lease is free.
#pragma once

#include <algorithm>
#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "broker/base/codec.h"
#include "broker/queue_group/leader/leader_config.h"
#include "broker/queue_group/parts/part_type.h"
#include "broker/queue_group/parts/replicated_part.h"

namespace warren::queue_group::leases {

constexpr queue::PartId lease_part_id{200};

struct Lease {
  QueueId queue;
  SessionId owner;
  Stamp expires;
};
using Leases = std::map<std::uint64_t, Lease>;
using Expired = std::vector<std::uint64_t>;

// The payload of commands and queries.
struct Request {
  enum Action : std::uint8_t { acquire, release, count, wait } action = acquire;
  std::uint64_t number = 0;
  QueueId queue{};
  std::uint64_t duration_ms = 60'000;

  std::string encode() const {
    ByteWriter out;
    for (const std::uint64_t field : {std::uint64_t{action}, number, queue.value, duration_ms})
      out.varint(field);
    return out.take();
  }
  static std::optional<Request> decode(std::string_view bytes) {
    ByteReader in(bytes);
    const Request request{static_cast<Action>(in.u8()), in.varint(), QueueId(in.varint()),
                          in.varint()};
    return in.ok() && in.at_end() ? std::optional(request) : std::nullopt;
  }
  queue::PartCommand command() const { return {{1, 1}, lease_part_id, encode()}; }
  PartQuery query() const { return {lease_part_id, Bytes(encode())}; }
};

class LeaseLeader final : public PartLeader {
 public:
  static constexpr std::uint64_t repeat_ms = 100;

  LeaseLeader(const LedGroup& group, const Leases& leases, queue::StampClock clock)
      : group_(group), leases_(leases), clock_(clock) {}

  void on_applied(const PartChanges& changes) override {
    for (const std::uint64_t number : changes)
      while (!leases_.contains(number) && waiting_.contains(number))
        waiting_.extract(number).mapped()(Bytes::copy_of("free"));
  }
  void turn(const catalog::Snapshot&, BootTime now) override {
    if (now < next_deadline()) return;
    Expired expired;
    for (const auto& [number, lease] : leases_)
      if (lease.expires <= clock_.stamp(now)) expired.push_back(number);
    paused_until_ = clock_.stamp(now).next(repeat_ms);
    group_.tell(PartWorkDue{lease_part_id, std::move(expired)});
  }
  BootTime next_deadline() const override {
    BootTime earliest = never;
    for (const auto& [number, lease] : leases_)
      earliest = std::min(earliest, clock_.time(std::max(lease.expires, paused_until_)));
    return earliest;
  }
  bool take_query(SessionId, const PartQuery& query, const PartAnswer& answer, BootTime) override {
    const auto request = Request::decode(query.payload.view());
    if (!request || request->action != Request::wait) return false;
    waiting_.emplace(request->number, answer);
    on_applied({request->number});
    return true;
  }

 private:
  const LedGroup& group_;
  const Leases& leases_;
  const queue::StampClock clock_;
  Stamp paused_until_ = clock_.at;
  std::multimap<std::uint64_t, PartAnswer> waiting_;
};

class LeasePart final : public ReplicatedPart {
 public:
  static constexpr std::size_t lease_bytes = 100, leases_per_page = 2;

  static PartType type(catalog::Level level = catalog::Level(4)) {
    return {lease_part_id, level, "x", [](const PartHost& host) -> std::unique_ptr<ReplicatedPart> {
              return std::make_unique<LeasePart>(host.machine);
            }};
  }
  static const Leases& leases_of(const QueueState& state) {
    return static_cast<const LeasePart&>(*state.replicated_parts().find(lease_part_id)->part)
        .leases_;
  }

  explicit LeasePart(queue::Machine& machine) : machine_(machine) {}

  // The value of an acquire's outcome is a fencing epoch.
  queue::Outcome apply(const queue::PartCommand& command, const PartContext& context) override {
    if (const queue::Outcome refused = check(command, context.now); refused != queue::Outcome())
      return refused;
    const Request request = *Request::decode(command.payload);
    note_change(request.number, context.changes);
    if (leases_.erase(request.number) > 0) return {};
    leases_[request.number] = {request.queue, context.session,
                               context.now.next(request.duration_ms)};
    return {queue::OutcomeCode::ok, machine_.next_fencing_epoch().value};
  }
  queue::Outcome check(const queue::PartCommand& command, Stamp) const override {
    const auto request = Request::decode(command.payload);
    const bool is_allowed =
        request && request->action ==
                       (leases_.contains(request->number) ? Request::release : Request::acquire);
    return {is_allowed ? queue::OutcomeCode::ok : queue::OutcomeCode::rejected};
  }
  void end_session(const PartContext& context) override {
    erase_where(context.changes, [&](const Lease& lease) {
      return lease.owner.node == context.session.node && lease.owner <= context.session;
    });
  }
  void remove_queue(QueueId id, PartChanges& changes) override {
    erase_where(changes, [id](const Lease& lease) { return lease.queue == id; });
  }

  std::optional<Bytes> answer(const PartQuery& query) const override {
    const auto request = Request::decode(query.payload.view());
    if (!request || request->action != Request::count) return std::nullopt;
    return Bytes(std::to_string(leases_.size()));
  }
  std::size_t memory_bytes() const override { return leases_.size() * lease_bytes; }
  std::unique_ptr<PartLeader> lead(const LedGroup& group, queue::StampClock clock) const override {
    return std::make_unique<LeaseLeader>(group, leases_, clock);
  }

  void snapshot(std::vector<StatePart>& parts) const override {
    for (const auto& [number, lease] : leases_)
      parts.push_back(part_of(number));
  }
  void take_changes(bool everything, std::vector<StatePart>& parts) override {
    for (const std::uint64_t number : std::exchange(changed_, {}))
      if (!everything || !leases_.contains(number)) parts.push_back(part_of(number));
    if (everything) snapshot(parts);
  }
  bool restore(std::string_view key, std::string_view bytes) override {
    ByteReader in(bytes);
    leases_[ByteReader(key.substr(1)).u64_be()] = {
        QueueId(in.varint()),
        {NodeId(static_cast<std::uint32_t>(in.varint())), Incarnation(in.varint())},
        Stamp(in.varint())};
    return in.ok() && in.at_end();
  }

  PartBackupPage back_up(std::string_view cursor) const override {
    PartBackupPage page;
    auto at = leases_.lower_bound(cursor.empty() ? 0 : std::stoull(std::string(cursor)));
    for (; at != leases_.end() && page.items.size() < leases_per_page; ++at)
      page.items.push_back({at->second.queue, std::to_string(at->first)});
    if (at != leases_.end()) page.cursor = std::to_string(at->first);
    return page;
  }
  queue::Outcome restore_backup(QueueId id, std::string_view bytes, const queue::TimeShift&,
                                const PartContext& context) override {
    return apply(Request{Request::acquire, std::stoull(std::string(bytes)), id}.command(), context);
  }

 private:
  void note_change(std::uint64_t number, PartChanges& changes) {
    changed_.insert(number);
    changes.push_back(number);
  }
  void erase_where(PartChanges& changes, auto predicate) {
    std::erase_if(leases_, [&](const auto& item) {
      if (!predicate(item.second)) return false;
      note_change(item.first, changes);
      return true;
    });
  }
  StatePart part_of(std::uint64_t number) const {
    ByteWriter key("x"), out;
    key.u64_be(number);
    const auto found = leases_.find(number);
    if (found == leases_.end()) return {key.take(), std::nullopt};
    const auto& [id, owner, expires] = found->second;
    for (const std::uint64_t field :
         {id.value, std::uint64_t{owner.node.value}, owner.incarnation.value, expires.value})
      out.varint(field);
    return {key.take(), out.take()};
  }

  queue::Machine& machine_;
  Leases leases_;
  std::set<std::uint64_t> changed_;
};

}  // namespace warren::queue_group::leases
