// A Context over the real catalog, bootstrapped with one node, that commits commands at once.
#pragma once

#include <cstdlib>
#include <functional>
#include <map>
#include <optional>

#include "broker/catalog/level_table.h"
#include "broker/config/settings.h"
#include "broker/protocols/http/cluster/node_control.h"
#include "broker/protocols/http/context.h"
#include "tests/support/fake_catalog.h"
#include "tests/unit/broker/protocols/http/fake_archive.h"
#include "tests/unit/broker/protocols/http/fake_inspector.h"

namespace warren::http {

// tests/cluster/members covers these routes on real nodes.
struct UnusedNodeControl final : NodeControl {
  void set_drained(bool, Done<void>) override { std::abort(); }
  void join(std::string, Done<void>) override { std::abort(); }
  void assess_losses(Done<Losses>) override { std::abort(); }
  void recover(std::vector<NodeId>, Done<void>) override { std::abort(); }
  void examine_group(GroupId, Done<inspect::FailedGroup>) override { std::abort(); }
  void read_suspended(NodeId, GroupId, const std::string&, Done<std::string>) override {
    std::abort();
  }
  void conclude_part(GroupId, queue::PartId, const std::string&, Done<std::string>) override {
    std::abort();
  }
  void give_up_group(GroupId, EntryIndex, Done<bool>) override { std::abort(); }
  void obey(NodeOrder, Done<void>) override { std::abort(); }
  void set_limits(ResourceLimits, Done<ResourceLimits>) override { std::abort(); }
  void set_plugin(const config::Plugin*, bool, Done<void>) override { std::abort(); }
  NodeFacts facts() const override { return {}; }
};

struct FakeContext : Context, tests::FakeCatalog {
  explicit FakeContext(inspect::Inspector& listings)
      : Context{default_settings(), listings, unused_control} {
    apply(catalog::RaiseLevel{catalog::minimum_level});
    authenticate = [this](const auth::Credentials& credentials, const net::ConnectionInfo& from,
                          const auth::LoginCallback& done) {
      const auto found = logins.find(credentials.user);
      if (found == logins.end() || credentials.password != credentials.user || !from.loopback)
        return done(fail(ReplyCode::access_refused, "wrong password"));
      done(found->second);
    };
    archive = &fake_archive;
    count_login = [](bool) {};
    catalog = [this] { return snapshot_; };
    define = [this](const catalog::Command& command, const auto& done) { done(apply(command)); };
    service = [this] { return serving; };
    run_aside = [](std::move_only_function<void()> work) { work(); };
    close_connection = [this](const std::string& name, const std::string& reason, const auto& done,
                              const auto&) {
      closed.emplace_back(name, reason);
      done(name == "there");
    };
    close_connections_of = [this](const std::string& user, const std::string& reason,
                                  const auto& done, const auto&) {
      closed.emplace_back(user, reason);
      done();
    };
    browse = [this](GroupId, QueueId, Ordinal from, const auto& done) {
      done(pages ? pages(from) : fail(ReplyCode::not_found, "no queue"));
    };
    fetch = [this](GroupId, MessageId part, const auto& done) {
      const auto found = parts.find(part);
      done(found == parts.end() ? std::nullopt : std::optional(found->second));
    };
    offsets = [this](GroupId, QueueId, const auto& reset, const auto& done) {
      done(readers ? readers(reset) : fail(ReplyCode::not_found, "no queue"));
    };
  }
  FakeContext(const FakeContext&) = delete;

  // Their passwords are their names.
  std::map<std::string, auth::Identity> logins{{"guest", {"guest", {"administrator"}}}};
  std::function<Result<queue::BrowsedPage>(Ordinal from)> pages;  // for every queue
  std::function<Result<queue::ReaderOffsets>(std::optional<queue::OffsetReset>)> readers;
  std::shared_ptr<service::ReactorContext> serving;
  FakeArchive fake_archive;
  std::map<MessageId, Bytes> parts;
  std::vector<std::pair<std::string, std::string>> closed;

 private:
  static const config::Settings& default_settings() {
    static const config::Settings defaults;
    return defaults;
  }
  static inline UnusedNodeControl unused_control;
};

}  // namespace warren::http
