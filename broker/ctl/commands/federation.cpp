// The commands that control federation links. federation_status is one of the listings.
#include <fmt/format.h>

#include <string>

#include "broker/ctl/command.h"
#include "broker/ctl/progress.h"

namespace warren::ctl {

namespace {

// An id is unique in the cluster, so the command needs no vhost.
int restart_federation_link(const Options& options) {
  const std::string& id = options.argument(0);
  const Answer links = fetch(options, "/api/federation-links?columns=id,vhost,node,paused,error");
  if (!links) return links.error();
  const Missing missing{fmt::format(
      "there is no federation link with the ID '{}': list the IDs with federation_status", id)};
  for (const boost::json::value& link : items_of(*links)) {
    if (display_text(link, "id") != id) continue;
    if (const std::string reason = display_text(link, "error"); flag_at(link, "paused"))
      return report(options, exit_data,
                    "the link is paused: " +
                        (reason.empty() ? "start it with resume_federation_upstream" : reason));
    std::string node = display_text(link, "node");
    if (node.empty()) node = node_name(options);
    say(options, fmt::format("Restarting federation link {} on node {}", id, node));
    return erase(
        options,
        path_of("federation-links/vhost", {display_text(link, "vhost"), id, node, "restart"}),
        missing);
  }
  return report(options, missing.code, missing.text);
}

int change_upstream_pause(const Options& options) {
  const std::string& name = options.argument(0);
  const bool pauses = options.command.starts_with("pause");
  say(options, fmt::format("{} the links of federation upstream {} in virtual host {}",
                           pauses ? "Pausing" : "Resuming", name, options.vhost));
  const std::string path = path_of("warren/federation-upstreams", {options.vhost, name, "pause"});
  const Missing missing{
      fmt::format("there is no federation upstream '{}' in vhost '{}'", name, options.vhost)};
  return pauses ? put(options, path, {}, missing) : erase(options, path, missing);
}

constexpr Command federation_table[] = {
    {"restart_federation_link",
     Help("Makes a federation link start again", "5c0e91a72f31b4d0",
          "ID is in the column 'id' of federation_status. Messages that wait upstream are kept."),
     "ID", 1, 1, restart_federation_link, Prints::nothing},
    {"pause_federation_upstream",
     Help("Stops all links of an upstream until it is resumed", "-p shop london",
          "Nothing is deleted upstream, so messages wait there unless they expire."),
     "[-p VHOST] NAME", 1, 1, change_upstream_pause, Prints::nothing},
    {"resume_federation_upstream",
     Help("Starts the links of an upstream that was paused, imported or restored", "-p shop london",
          "The links take messages from the upstream, also those that another cluster expects."),
     "[-p VHOST] NAME", 1, 1, change_upstream_pause, Prints::nothing},
};

}  // namespace

std::span<const Command> federation_commands() {
  return federation_table;
}

}  // namespace warren::ctl
