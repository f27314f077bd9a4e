// HandoverContext: the two brokers and the vhosts of a handover, and the steps that links and
// shovels have in common. A `row` is an item of /api/parameters. Calls block.
#pragma once

#include <chrono>
#include <functional>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "broker/migration/api.h"
#include "broker/migration/broker_inventory.h"
#include "broker/migration/handover/broker_probe.h"
#include "broker/migration/types.h"

namespace warren::migration {

struct HandoverSide {
  const Api& api;
  const BrokerInventory& inventory;
  Uri address = {};  // where the migration connects over AMQP
};

// Each item is one or more full sentences.
struct HandoverPlan {
  std::vector<std::string> source_changes;
  std::vector<std::string> obstacles;  // the links and shovels that will stay at the source
  std::vector<std::string> kill_risks, notes;
};

struct HandoverReporter {
  std::function<void(const std::string&)> inform, warn, report_omission;
  std::function<bool()> keep_going;  // called regularly; false after a request to stop
};

// Why a successor is not running.
struct StartProblem {
  std::string reason;
  bool has_failed = false;  // otherwise, it is still starting
};
using StartProblems = std::map<std::string, StartProblem>;  // by parameter_title()

struct HandoverContext {
  HandoverSide source, destination;
  std::set<std::string> vhosts;    // of this migration
  std::set<std::string> cut_over;  // by earlier runs, which may have had other vhosts
  HandoverReporter reporter = {};
  std::chrono::milliseconds poll_interval{250};  // every time limit is a multiple of it
  std::function<decltype(probe_broker)> probe = probe_broker;

  // Waits for one interval. Returns false after a request to stop.
  bool pause() const;
  // Polls until `look` finds no problem several times in a row, and otherwise returns those that
  // remain. A request to stop does not end it, because the result decides which end keeps running.
  Outcome<StartProblems> await_start(const std::function<Outcome<StartProblems>()>& look) const;
  // Stores a paused copy at a Warren, unless the destination has the parameter already. Returns
  // whether the destination has it.
  Outcome<bool> copy_paused(const json::value& row) const;
};

// Null if the resource does not exist, or if RabbitMQ lacks the plugin that serves it.
Outcome<json::value> get_if_present(const Api& api, const std::string& path);

std::string parameter_path(const json::value& row);
// "shovel 'orders' in vhost '/'"
std::string parameter_title(const json::value& row);
bool is_paused_parameter(const json::value& row);
// Stores the row's value, with `changes` laid over it. Returns the broker's reason if it refuses
// the value, and otherwise an empty string.
Outcome<std::string> store_parameter(const Api& api, const json::value& row,
                                     const json::object& changes = {});
// Ignores the differences that storing a value in another broker can cause.
bool has_same_settings(const json::value& row, const json::value& other_row);

struct ListedConnection {
  std::string name, vhost;
  std::string label;  // the name that its client gave. Empty while RabbitMQ has no statistics.
  bool is_internal = false;  // of one of the broker's own plugins, without a socket
};
Outcome<std::vector<ListedConnection>> list_connections(const Api& api);

}  // namespace warren::migration
