// LinkRecord: what an exchange link has declared at its upstream, and how to reach it. The catalog
// keeps it as an internal parameter until those resources are deleted, so it outlives the link's
// policy, upstream and vhost. It has passwords, and is never listed or exported. Pure: any thread.
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "broker/federation/link_spec.h"

namespace warren::federation {

struct LinkRecord {
  static constexpr std::string_view prefix = "federation/record/";

  // These follow from the link's definition.
  std::string link_key;
  std::string cluster_name;     // as in the upstream queue's name; a rename does not change it
  std::string vhost, exchange;  // of the downstream
  std::string upstream_name, upstream_exchange;
  std::vector<std::string> uris;
  bool keeps_resources = false;

  // The link sets these. They are empty if it has never declared anything.
  std::string upstream_cluster;  // the name that the upstream reported
  std::string queue;             // the upstream queue
  std::string unread_queue;      // see exchange/namesake_watch.h; only from level 6

  std::string cleanup_error;  // why deleting that queue keeps failing

  // The record of a link that has not declared anything.
  static LinkRecord of(const LinkSpec& spec, std::string cluster_name);
  static std::optional<LinkRecord> read(std::string_view text);
  std::string text() const;
  // The name of the parameter. It depends only on the link, the cluster name and the addresses.
  std::string name() const;

  // True if they differ at most in what the link sets, in their accounts and in the cluster name.
  bool has_same_place(const LinkRecord& other) const;
  // True if their upstream queues have the same name and vhost, on whichever hosts.
  bool names_same_queue(const LinkRecord& other) const;
  // True if they also have a host and port in common, whatever their accounts are.
  bool shares_queue(const LinkRecord& other) const;

  bool operator==(const LinkRecord&) const = default;
};

}  // namespace warren::federation
