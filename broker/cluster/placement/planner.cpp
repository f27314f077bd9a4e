#include "broker/cluster/placement/planner.h"

#include <algorithm>
#include <functional>
#include <map>
#include <ranges>
#include <tuple>
#include <utility>
#include <vector>

#include "broker/catalog/placement.h"
#include "broker/cluster/placement/move_traffic.h"

namespace warren::cluster {

namespace {

using catalog::GroupInfo;
using catalog::NodeInfo;
using catalog::Seat;
using Seats = std::vector<Seat>;

constexpr std::size_t groups_a_new_node = 2;
// The weight of an empty replica while all groups are empty. Much smaller sizes move nothing.
constexpr std::uint64_t least_weight_mib = 1024;

// An even number of voters tolerates no more failures than the odd number below it. With two
// members both vote, however, so that a confirmed message is on both disks.
std::size_t votes_among(std::size_t members) {
  return members > 2 && members % 2 == 0 ? members - 1 : members;
}

Seats seats_of(const GroupInfo& group) {
  Seats seats;
  for (const auto& member : group.desired)
    seats.push_back({member.node, member.voter});
  return seats;
}

Seats without_vote(const GroupInfo& group, std::size_t seat) {
  Seats seats = seats_of(group);
  seats[seat].voter = false;
  return seats;
}

bool has(const Seats& seats, NodeId node) {
  return std::ranges::count(seats, node, &Seat::node) != 0;
}

// A node that has published its description is known to follow the catalog.
bool takes_replicas(const NodeInfo& node) {
  return !node.leaving && !node.away() && node.description;
}

class Planner {
 public:
  explicit Planner(const catalog::Roster& roster) : roster_(roster), traffic_(roster) {
    const auto groups = roster.groups | std::views::drop(1);
    for (const GroupInfo& group : groups)
      empty_weight_ += group.size_mib / (roster.groups.size() - 1);
    for (const GroupInfo& group : groups) {
      ++loads_[group.desired.front().node].leads;
      ++reactor_leads(group.desired.front().node, group.id);
      for (const auto& member : group.desired) {
        loads_[member.node].weight += weight_of(group);
        loads_[member.node].size_mib += group.size_mib;
      }
    }
  }

  std::optional<catalog::Command> next() {
    if (auto step = first_change(&Planner::complete)) return step;
    for (const NodeInfo& one : roster_.nodes)
      if (!roster_.groups.front().names(one.id) && roster_.replicas_on(one.id) == 0)
        return catalog::ForgetNode{one.id};
    if (auto step = first_change(&Planner::spread_lead)) return step;
    if (awaits_quick_change()) return std::nullopt;
    // New groups come before moves, because they fill a new node without copying anything.
    if (auto step = add_group()) return awaits_leaders() ? std::nullopt : step;
    if (awaits_capacity()) return std::nullopt;
    if (auto step = first_change(&Planner::spread_vote)) return step;
    return start_move();
  }

 private:
  // A node's share of the queue groups, in the desired layout.
  struct Load {
    std::uint64_t weight = 0, size_mib = 0;
    std::size_t leads = 0;
    std::map<std::uint32_t, std::size_t> leads_by_reactor;
  };

  // The move of the voter at `group->desired[seat]`.
  struct Move {
    const GroupInfo* group = nullptr;
    std::size_t seat = 0;
    NodeId to;
    bool is_urgent = false;  // it separates voters or relieves a full disk

    NodeId from() const { return group->desired[seat].node; }
  };

  const NodeInfo& node(NodeId id) const { return *roster_.node(id); }
  std::uint64_t weight_of(const GroupInfo& group) const { return empty_weight_ + group.size_mib; }

  // The number of groups that the node leads on the reactor that runs `group`.
  std::size_t& reactor_leads(NodeId id, GroupId group) {
    return loads_[id].leads_by_reactor[node(id).reactor_of(group)];
  }

  bool exceeds_capacity(NodeId id, std::uint64_t added_mib) {
    const auto& capacity = node(id).capacity_mib;
    return capacity && loads_[id].size_mib + added_mib > *capacity;
  }

  // Asks for twice the size, because sizes are estimates and the replica must not move back.
  bool has_room(NodeId id, const GroupInfo& group) {
    return !exceeds_capacity(id, 2 * group.size_mib);
  }

  // The catalog's group and new groups settle within moments. Planning beside them would react to
  // the half-way state of a series of commands, such as those of a rebalance.
  bool awaits_quick_change() const {
    const auto is_starting = [this](const GroupInfo& group) {
      const auto starts = [&](const catalog::MemberAssignment& member) {
        return member.assigned == group.changed && !node(member.node).away();
      };
      return !group.settled && group.former.empty() && std::ranges::all_of(group.desired, starts);
    };
    return !roster_.groups.front().settled || std::ranges::any_of(roster_.groups, is_starting);
  }

  // A node cannot be measured while it receives a replica, but it gets no other one meanwhile.
  bool awaits_capacity() const {
    return roster_.has_sizes() && std::ranges::any_of(roster_.nodes, [this](const NodeInfo& one) {
             return takes_replicas(one) && !one.capacity_mib && !traffic_.receives(one.id);
           });
  }

  std::optional<catalog::Command> first_change(Seats (Planner::*plan)(const GroupInfo&)) {
    for (const GroupInfo& group : roster_.groups)
      if (Seats seats = (this->*plan)(group); seats != seats_of(group))
        return catalog::PlaceGroup{group.id, std::move(seats), roster_.layout.changed};
    return std::nullopt;
  }

  // Counts the other voters that share the node's zone, and those that share its host.
  std::pair<int, int> crowding(NodeId id, const Seats& seats) const {
    std::pair<int, int> shared;
    const auto& own = node(id).description;
    for (const Seat seat : seats) {
      const auto& other = node(seat.node).description;
      if (seat.node == id || !seat.voter || !own || !other) continue;
      if (!own->zone.empty() && own->zone == other->zone) ++shared.first;
      if (!own->host.empty() && own->host == other->host) ++shared.second;
    }
    return shared;
  }

  // Returns an empty id if no further node can take a replica.
  NodeId best_newcomer(const GroupInfo& group, const Seats& seats) {
    const auto cost = [&](NodeId id) {
      return std::tuple(crowding(id, seats), !group.names(id), !has_room(id, group),
                        loads_[id].weight);
    };
    NodeId best;
    for (const NodeInfo& one : roster_.nodes)
      if (takes_replicas(one) && !group.wish.bars(one.id) && !has(seats, one.id) &&
          (!best || cost(one.id) < cost(best)))
        best = one.id;
    return best;
  }

  Seats complete(const GroupInfo& group) {
    return group.id == catalog_group_id ? complete_catalog(group) : complete_queues(group);
  }

  Seats complete_queues(GroupInfo group) {
    const auto may_host = [&](const NodeInfo& one) {
      return !one.leaving && !group.wish.bars(one.id);
    };
    if (std::ranges::none_of(roster_.nodes, may_host)) group.wish.barred.clear();
    const auto wanted = std::min<std::size_t>(std::max(group.wish.copies, roster_.replicas),
                                              std::ranges::count_if(roster_.nodes, may_host));
    Seats seats = seats_of(group);
    std::erase_if(seats, [&](Seat seat) { return !may_host(node(seat.node)); });
    while (seats.size() < wanted && best_newcomer(group, seats))
      seats.push_back({best_newcomer(group, seats)});
    // Keep a replica until the node that must take it over is back.
    for (const Seat seat : seats_of(group))
      if (seats.size() < wanted && !has(seats, seat.node) && !node(seat.node).away())
        seats.push_back(seat);
    if (seats.empty()) return seats_of(group);
    deal_votes(seats, seats.size());
    return seats;
  }

  // A leaving node keeps its catalog replica until it has stopped.
  Seats complete_catalog(const GroupInfo& group) const {
    Seats seats = seats_of(group);
    std::erase_if(seats, [this](Seat seat) { return node(seat.node).leaving; });
    // A leaving node also keeps its vote until the node that must take it over is available.
    const auto able = std::ranges::count_if(seats, std::bind_front(&Planner::may_vote, this));
    const auto holds_vote = [this](const auto& member) {
      return member.voter && node(member.node).leaving && !node(member.node).away();
    };
    if (able < std::min<std::ptrdiff_t>(3, std::ssize(seats)) &&
        std::ranges::any_of(group.desired, holds_vote))
      return seats_of(group);
    deal_votes(seats, catalog::catalog_voters);
    if (seats.empty() || !seats.front().voter) return seats_of(group);
    for (const NodeInfo& one : roster_.nodes)
      if (one.leaving && group.desired_on(one.id) &&
          (!one.away() || roster_.replicas_on(one.id) != 0))
        seats.push_back({one.id, false});
    return seats;
  }

  bool may_vote(Seat seat) const { return seat.voter || takes_replicas(node(seat.node)); }

  // Assigns votes while moving as few as possible. Afterwards the voters come first in `seats`.
  void deal_votes(Seats& seats, std::size_t most) const {
    const auto cost = [&](Seat seat) {
      return std::tuple(!may_vote(seat), node(seat.node).away(), crowding(seat.node, seats),
                        seat.node != seats.front().node, seat.node);
    };
    const std::size_t wanted = votes_among(std::min<std::size_t>(
        most, std::ranges::count_if(seats, std::bind_front(&Planner::may_vote, this))));
    while (true) {
      const auto learners = std::ranges::partition(seats, &Seat::voter);
      const std::size_t voters = seats.size() - learners.size();
      if (voters == wanted) return;
      if (voters < wanted)
        std::ranges::min_element(learners, {}, cost)->voter = true;
      else
        std::ranges::max_element(seats.begin(), learners.begin(), {}, cost)->voter = false;
    }
  }

  // Each change gives more reactors a leader, or keeps their number and balances two nodes.
  Seats spread_lead(const GroupInfo& group) {
    Seats seats = seats_of(group);
    if (group.id == catalog_group_id || group.wish.pins_leader || !is_whole(group)) return seats;
    const auto cost = [&](Seat seat) {
      const std::size_t own = seat.node == group.desired.front().node ? 1 : 0;
      return std::tuple(!seat.voter, reactor_leads(seat.node, group.id) > own,
                        loads_[seat.node].leads - own);
    };
    std::iter_swap(std::ranges::min_element(seats, {}, cost), seats.begin());
    return seats;
  }

  bool is_whole(const GroupInfo& group) const {
    return group.settled && std::ranges::all_of(group.desired, [this](const auto& member) {
             return takes_replicas(node(member.node));
           });
  }

  // The voters' seats that balancing may change, from the last to the first.
  std::vector<std::size_t> movable_seats(const GroupInfo& group) const {
    std::vector<std::size_t> seats;
    if (!is_whole(group)) return seats;
    for (std::size_t i = group.desired.size(); i-- > (group.wish.pins_leader ? 1 : 0);)
      if (group.desired[i].voter) seats.push_back(i);
    return seats;
  }

  // Gives a vote to a learner, if that separates two voters that could fail together.
  Seats spread_vote(const GroupInfo& group) {
    for (const std::size_t seat : movable_seats(group)) {
      Seats others = without_vote(group, seat);
      const auto before = crowding(others[seat].node, others);
      for (Seat& learner : others)
        if (!learner.voter && crowding(learner.node, others) < before) {
          learner.voter = true;
          return others;
        }
    }
    return seats_of(group);
  }

  // Each move separates two voters that could fail together, relieves a full disk, or balances two
  // nodes. None makes an earlier one of these worse, so the moves terminate. That holds in any
  // order of completion, because loads count every move from its start.
  std::optional<Move> useful_move(const GroupInfo& group, std::size_t seat) {
    const Seats others = without_vote(group, seat);
    Move move{&group, seat, best_newcomer(group, others)};
    if (!move.to || !has_room(move.to, group)) return std::nullopt;
    const auto before = crowding(move.from(), others), after = crowding(move.to, others);
    if (after > before) return std::nullopt;
    move.is_urgent = after < before || (group.size_mib != 0 && exceeds_capacity(move.from(), 0));
    if (!move.is_urgent && !balances(move)) return std::nullopt;
    return move;
  }

  bool balances(const Move& move) {
    const GroupInfo& group = *move.group;
    const NodeId from = move.from();
    const bool idles_reactor =
        move.seat == 0 && node(from).reactors() != 0 && reactor_leads(from, group.id) == 1;
    // The margin keeps a small change of sizes from reversing the move.
    const std::uint64_t margin = weight_of(group) / 4;
    return !idles_reactor &&
           loads_[move.to].weight + weight_of(group) + margin < loads_[from].weight;
  }

  // The moves off the heaviest nodes come first. Balancing waits for the urgent moves, because they
  // change the loads. An urgent move takes a leader's replica last, because a reactor that no
  // longer leads would get a new group.
  std::vector<Move> useful_moves() {
    std::vector<Move> moves;
    for (const GroupInfo& group : roster_.groups | std::views::drop(1)) {
      if (group.wish.pins_members) continue;
      for (const std::size_t seat : movable_seats(group))
        if (const auto move = useful_move(group, seat)) moves.push_back(*move);
    }
    if (std::ranges::any_of(moves, &Move::is_urgent))
      std::erase_if(moves, std::not_fn(&Move::is_urgent));
    std::ranges::stable_sort(moves, std::greater(), [this](const Move& move) {
      return std::pair(!move.is_urgent || move.seat != 0, loads_[move.from()].weight);
    });
    return moves;
  }

  // The nodes that would suit the group as well as the move's receiver, whether they run or not.
  std::vector<NodeId> alternatives(const Move& move) {
    const GroupInfo& group = *move.group;
    const Seats others = without_vote(group, move.seat);
    const auto least = crowding(move.to, others);
    std::vector<NodeId> nodes;
    for (const NodeInfo& one : roster_.nodes)
      if (!one.leaving && !group.wish.bars(one.id) && !has(others, one.id) &&
          has_room(one.id, group) && crowding(one.id, others) == least)
        nodes.push_back(one.id);
    return nodes;
  }

  // The weight at which balancing will leave `nodes`, and the group's members in the same zone.
  // A node that is down counts too, so that its share is left for it.
  std::uint64_t fair_weight(const Move& move, std::vector<NodeId> nodes) {
    for (const auto& member : move.group->desired)
      if (node(member.node).description->zone == node(move.to).description->zone)
        nodes.push_back(member.node);
    std::uint64_t sum = 0;
    for (const NodeId id : nodes)
      sum += loads_[id].weight;
    return sum / nodes.size();
  }

  // Returns the move with a receiver that is free now. It must take neither node beyond the fair
  // weight, or a fast receiver would collect the replicas of a slow one and pass them on later.
  std::optional<Move> with_free_receiver(const Move& best) {
    const GroupInfo& group = *best.group;
    if (traffic_.sends(group.desired.front().node)) return std::nullopt;
    const std::vector<NodeId> nodes = alternatives(best);
    Move move = best;
    move.to = NodeId();
    for (const NodeId id : nodes)
      if (takes_replicas(node(id)) && !traffic_.receives(id) &&
          !exceeds_capacity(id, 2 * group.size_mib + traffic_.outgoing_mib(id)) &&
          (!move.to || loads_[id].weight < loads_[move.to].weight))
        move.to = id;
    if (!move.to) return std::nullopt;
    const std::uint64_t fair = fair_weight(move, nodes), half = weight_of(group) / 2;
    const bool fits = loads_[move.to].weight + half <= fair;
    const bool is_good = move.is_urgent
                             ? fits || loads_[move.to].weight <= loads_[best.to].weight
                             : fits && fair + half <= loads_[move.from()].weight && balances(move);
    return is_good ? std::optional(move) : std::nullopt;
  }

  // The last moves, which only even out what the fair weight leaves, run one at a time.
  std::optional<catalog::Command> start_move() {
    const auto command = [this](const Move& move) {
      Seats seats = seats_of(*move.group);
      seats[move.seat].node = move.to;
      return catalog::PlaceGroup{move.group->id, std::move(seats), roster_.layout.changed};
    };
    const std::vector<Move> moves = useful_moves();
    for (const Move& best : moves)
      if (const auto move = with_free_receiver(best)) return command(*move);
    if (moves.empty() || !roster_.settled()) return std::nullopt;
    return command(moves.front());
  }

  // True if a reactor of the node leads no group, unless an operator takes replicas off the node.
  bool needs_group(const NodeInfo& one) {
    const auto bars = [&](const GroupInfo& group) { return group.wish.bars(one.id); };
    if (!takes_replicas(one) || std::ranges::any_of(roster_.groups, bars)) return false;
    const auto leads = [](const auto& reactor) { return reactor.second != 0; };
    return std::cmp_less(std::ranges::count_if(loads_[one.id].leads_by_reactor, leads),
                         one.reactors());
  }

  // True if a node that needs a group may get to lead one of those that are changing.
  bool awaits_leaders() {
    return std::ranges::any_of(roster_.groups, [this](const GroupInfo& group) {
      return !group.settled && std::ranges::any_of(group.desired, [this](const auto& member) {
        return needs_group(node(member.node));
      });
    });
  }

  // Groups are never removed, so none is added while a missing node keeps leaders from moving, or
  // if the cluster was deliberately bootstrapped with few.
  bool lacks_groups_for_reactors() {
    std::size_t reactors = 0;
    for (const NodeInfo& one : roster_.nodes) {
      if (!takes_replicas(one) || one.reactors() == 0) return false;
      reactors += one.reactors();
    }
    const std::size_t groups = roster_.groups.size() - 1;
    return groups >= catalog::default_queue_groups + roster_.layout.added_groups &&
           groups < std::min<std::size_t>(2 * reactors, catalog::max_queue_groups) &&
           std::ranges::any_of(roster_.nodes, std::bind_front(&Planner::needs_group, this));
  }

  std::optional<catalog::Command> add_group() {
    const catalog::Layout& layout = roster_.layout;
    const std::size_t nodes = std::ranges::count_if(roster_.nodes, takes_replicas);
    const bool has_grown = nodes > layout.first_size + layout.added_groups / groups_a_new_node;
    if (!has_grown && !lacks_groups_for_reactors()) return std::nullopt;
    GroupInfo group{.id = roster_.groups.back().id.next()};
    NodeId leader;
    for (const NodeInfo& one : roster_.nodes)
      if (needs_group(one) && reactor_leads(one.id, group.id) == 0 &&
          (!leader || loads_[one.id].leads < loads_[leader].leads))
        leader = one.id;
    if (leader) group.desired.push_back({.node = leader});
    return catalog::PlaceGroup{group.id, complete_queues(group), layout.changed};
  }

  const catalog::Roster& roster_;
  const MoveTraffic traffic_;
  // Includes the mean size of a group, so that the count and the bytes of replicas weigh the same.
  std::uint64_t empty_weight_ = least_weight_mib;
  std::map<NodeId, Load> loads_;
};

}  // namespace

std::optional<catalog::Command> plan_next(const catalog::Roster& roster) {
  return Planner(roster).next();
}

}  // namespace warren::cluster
