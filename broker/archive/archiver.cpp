#include "broker/archive/archiver.h"

#include <fmt/format.h>

#include <list>
#include <string_view>
#include <utility>

#include "broker/archive/writer/claims.h"
#include "broker/archive/writer/coordinator.h"
#include "broker/archive/writer/last_moment.h"
#include "broker/archive/writer/participant.h"
#include "broker/catalog/level_6.h"
#include "broker/cluster/lane/lanes.h"
#include "broker/peers/ask_all.h"
#include "broker/runtime/aligned_wait.h"

namespace warren::archive {

namespace {

constexpr Milliseconds setting_poll_period{1000}, bucket_check_time_limit{20'000};
constexpr Milliseconds short_last_moment_limit{3000}, long_last_moment_limit{20'000};
constexpr Milliseconds shortest_interval{100}, longest_interval{60'000};
constexpr Milliseconds longest_keep = std::chrono::days(36'500);

std::unexpected<Error> bad_order(std::string why) {
  return fail(ReplyCode::precondition_failed, std::move(why));
}

Result<void> without_outcome(const Result<catalog::Outcome>& outcome) {
  if (!outcome) return std::unexpected(outcome.error());
  return outcome->error ? Result<void>(std::unexpected(*outcome->error)) : Result<void>();
}

// Removes the differences between the ways to write one URL.
std::string plain_url(std::string url) {
  if (url.ends_with('/')) url.pop_back();
  if (url.starts_with("file:///")) url.erase(std::string_view("file:").size(), 2);
  return url;
}

// `started_ms` is 0 if the order begins a new timeline.
Result<Setting> ordered_setting(const Config& config, const catalog::Snapshot& catalog,
                                const StartOrder& order) {
  if (!catalog.allows(catalog::level_6))
    return bad_order(
        "an archive needs feature level 6: upgrade all nodes, and run 'warrenctl "
        "enable_feature_flag all'");
  Setting setting = setting_of(catalog).value_or(Setting());
  if (!std::exchange(setting.halted, {}).empty()) setting.started_ms = setting.unverified_ms = 0;
  if (setting.started_ms != 0 && plain_url(setting.url) != plain_url(order.url))
    return bad_order(
        fmt::format("the cluster already has an archive at {}: run 'warrenctl stop_archive' first",
                    setting.url));
  if (setting.started_ms == 0) setting.url = order.url;
  setting.keep = order.keep.value_or(setting.keep);
  setting.interval = order.interval.value_or(setting.interval);
  if (setting.keep < config.shortest_keep || setting.keep > longest_keep)
    return bad_order("the time to keep must be between 10 seconds and 100 years");
  if (setting.interval < shortest_interval || setting.interval > longest_interval)
    return bad_order("the interval must be between 100 milliseconds and 60 seconds");
  return setting;
}

}  // namespace

class Archiver::Parts {
 public:
  Parts(Config config, Surroundings around)
      : config_(std::move(config)),
        open_bucket_(std::exchange(around.open_bucket, std::bind_front(&Parts::bucket_at, this))),
        around_(std::move(around)),
        participant_(config_, around_),
        inbox_(around_.lanes.of(catalog_group_id).reactor()),
        timer_(inbox_.reactor()) {}

  void start() {
    participant_.start();
    around_.wire.answers().on<HurryQuery>(inbox_.to([this](const auto&, const auto& respond) {
      if (timer_.is_active()) look();
      respond(coordinator_ ? coordinator_->hurry() : proto::HurryReply());
    }));
    look();
  }
  void stop() {
    timer_.cancel();
    coordinator_.reset();
    participant_.stop();
  }
  void start_archive(const StartOrder& order, const Done<void>& done);
  void stop_archive(const Done<void>& done);
  void await_last_moment(Milliseconds time_limit, const LastMoment::Ended& done);
  void on_verified(const VerifiedMoment& moment);
  Status status() const { return participant_.status(); }
  const Inbox& inbox() const { return inbox_; }

 private:
  Result<std::shared_ptr<bucket::Bucket>> bucket_at(const std::string& url);
  void look();
  void coordinate(const Setting& setting, const catalog::Snapshot& catalog);
  void store_verified(Setting setting, const catalog::Snapshot& catalog);
  void check_nodes(const std::string& url, const Timeline& timeline, const Done<void>& done);
  void define(catalog::Command command, const Done<void>& done);

  const Config config_;
  const bucket::OpenBucket open_bucket_;
  const Surroundings around_;
  std::string url_;
  std::shared_ptr<bucket::Bucket> bucket_;  // all work shares its threads and connections

  Participant participant_;
  Inbox inbox_;
  Number last_number_ = 0;
  std::optional<Coordinator> coordinator_;
  std::optional<BucketClient> starting_;
  std::list<std::optional<LastMoment>> last_moments_;
  VerifiedMoment verified_;  // the latest one
  bool must_store_verified_ = false;
  runtime::Timer timer_;
};

Result<std::shared_ptr<bucket::Bucket>> Archiver::Parts::bucket_at(const std::string& url) {
  if (bucket_ && url == url_) return bucket_;
  auto opened = open_bucket_(url);
  if (!opened) return opened;
  url_ = url;
  bucket_ = *opened;
  return opened;
}

void Archiver::Parts::look() {
  timer_.start(runtime::aligned_wait(setting_poll_period, inbox_.reactor().wall_ms()),
               [this] { look(); });
  const auto catalog = around_.node_status.catalog();
  const auto setting = catalog ? setting_of(*catalog) : std::nullopt;
  if (setting) store_verified(*setting, *catalog);
  if (setting && setting->halted.empty()) return coordinate(*setting, *catalog);
  coordinator_.reset();
  participant_.on_no_archive();
}

// After a forced recovery, the catalog has the cluster's new id only once it has applied that.
void Archiver::Parts::coordinate(const Setting& setting, const catalog::Snapshot& catalog) {
  cluster::Lane& lane = around_.lanes.of(catalog_group_id);
  const auto status = lane.groups().status(catalog_group_id);
  const Number first = status && status->is_leader ? status->term.value << counter_bits : 0;
  const Timeline timeline = setting.timeline(catalog);
  if (coordinator_ && first != 0 && first <= last_number_ && coordinator_->timeline() == timeline)
    return coordinator_->set_setting(setting);
  coordinator_.reset();
  if (first == 0 || !lane.groups().leads(catalog_group_id) ||
      catalog.cluster_id() != lane.cluster_id())
    return;
  last_number_ = std::max(last_number_, first);
  coordinator_.emplace(
      Coordinator::Parts{config_, around_, last_number_, timeline, participant_.heard(setting)},
      setting);
}

void Archiver::Parts::define(catalog::Command command, const Done<void>& done) {
  around_.define(std::move(command), inbox_.to([this, done](const auto& outcome) {
    if (timer_.is_active()) look();
    done(without_outcome(outcome));
  }));
}

void Archiver::Parts::check_nodes(const std::string& url, const Timeline& timeline,
                                  const Done<void>& done) {
  proto::CheckBucketRequest request;
  request.set_url(url);
  request.set_timeline(timeline.name());
  const auto on_replies = [done,
                           asked = around_.wire.reachable_nodes().size()](const auto& replies) {
    for (const proto::CheckBucketReply& reply : replies)
      if (!reply.error().empty()) return done(bad_order(reply.error()));
    if (replies.size() >= asked) return done({});
    done(bad_order(
        "a node has not answered, or does not reach the bucket: run 'warrenctl diagnose'"));
  };
  peers::ask_all<CheckBucketQuery>(around_.wire, request, bucket_check_time_limit,
                                   inbox_.to(on_replies));
}

// The claim stays if the command's result is unknown. It is then pruned like an old timeline.
void Archiver::Parts::start_archive(const StartOrder& order, const Done<void>& done) {
  const auto catalog = around_.node_status.catalog();
  if (!timer_.is_active() || !catalog || !around_.node_status.incarnation.load())
    return done(fail(ReplyCode::internal_error, "this node is not a member of a cluster now"));
  const auto bucket = bucket_at(order.url);
  if (!bucket) return done(bad_order(bucket.error().text));
  const auto setting = ordered_setting(config_, *catalog, order);
  if (!setting) return done(std::unexpected(setting.error()));
  if (setting->started_ms != 0) return define(change_setting(*catalog, *setting), done);
  if (starting_) return done(bad_order("another request is starting an archive: try again"));
  const auto finish = [this, done](const Result<void>& result) {
    starting_.reset();
    done(result);
  };
  const auto on_claimed = [=, this](const Result<Timeline>& timeline) {
    if (!timeline) return finish(bad_order(timeline.error().text));
    check_nodes(order.url, *timeline, [=, this](const Result<void>& checked) {
      if (!checked)
        return starting_->remove(claim_name(timeline->name()),
                                 [=](const auto&) { finish(checked); });
      Setting started = *setting;
      started.started_ms = timeline->started_ms;
      define(change_setting(*catalog, started), finish);
    });
  };
  Timeline timeline = setting->timeline(*catalog);
  timeline.started_ms = inbox_.reactor().wall_ms();
  claim_new(starting_.emplace(inbox_.reactor(), *bucket), timeline, catalog->layout().former_ids,
            on_claimed);
}

void Archiver::Parts::await_last_moment(Milliseconds time_limit, const LastMoment::Ended& done) {
  const Status::State state = status().state;
  if (state == Status::State::off || state == Status::State::halted)
    return done(LastMoment::Outcome::not_archived);
  const auto waiting = last_moments_.emplace(last_moments_.end());
  waiting->emplace(around_, time_limit, [this, waiting, done](LastMoment::Outcome outcome) {
    last_moments_.erase(waiting);
    done(outcome);
  });
}

// A broken archive must be stoppable too, so it is stopped whatever the result is.
void Archiver::Parts::stop_archive(const Done<void>& done) {
  const auto stop = [this, done](LastMoment::Outcome outcome) {
    const Status last = status();
    const char* reason = last.problem.empty() ? "got no last moment in time" : "had a problem";
    if (outcome == LastMoment::Outcome::lacks_objects) reason = "has missing or damaged objects";
    const auto on_deleted = [=](Result<void> deleted) {
      if (!deleted && deleted.error().code == ReplyCode::not_found)
        deleted.error().text = "the cluster has no archive";
      if (!deleted || outcome == LastMoment::Outcome::archived) return done(std::move(deleted));
      done(bad_order(fmt::format(
          "the archive is stopped, but may lack the latest changes, because it {}. 'warrenctl "
          "verify_archive {}' shows what can be restored",
          reason, last.url)));
    };
    define(catalog::DeleteParameter{"", catalog::internal_component, catalog::archive_parameter},
           on_deleted);
  };
  await_last_moment(long_last_moment_limit, stop);
}

void Archiver::Parts::on_verified(const VerifiedMoment& moment) {
  verified_ = moment;
  must_store_verified_ = true;
  if (timer_.is_active()) look();
}

// After a failed command, the next look() tries again.
void Archiver::Parts::store_verified(Setting setting, const catalog::Snapshot& catalog) {
  if (!std::exchange(must_store_verified_, false) ||
      plain_url(setting.url) != plain_url(verified_.url) ||
      setting.timeline(catalog).name() != verified_.timeline)
    return;
  const std::uint64_t unverified_ms = verified_.has_passed ? 0 : verified_.time_ms;
  if (std::exchange(setting.unverified_ms, unverified_ms) == unverified_ms) return;
  around_.define(change_setting(catalog, setting), inbox_.to([this](const auto& outcome) {
    if (!without_outcome(outcome)) must_store_verified_ = true;
  }));
}

Archiver::Archiver(Config config, Surroundings around)
    : parts_(std::make_unique<Parts>(std::move(config), std::move(around))) {}

Archiver::~Archiver() = default;

void Archiver::start() {
  parts_->inbox().to([this] { parts_->start(); })();
}

void Archiver::stop() {
  parts_->inbox().to([this] { parts_->stop(); })();
}

void Archiver::start_archive(StartOrder order, Done<void> done) {
  parts_->inbox().to(std::bind_front(&Parts::start_archive, parts_.get()))(std::move(order),
                                                                           std::move(done));
}

void Archiver::stop_archive(Done<void> done) {
  parts_->inbox().to(std::bind_front(&Parts::stop_archive, parts_.get()))(std::move(done));
}

void Archiver::await_last_moment(std::function<void()> done) {
  parts_->inbox().to([this, done = std::move(done)] {
    parts_->await_last_moment(short_last_moment_limit, [done](auto) { done(); });
  })();
}

void Archiver::on_verified(VerifiedMoment moment) {
  parts_->inbox().to(std::bind_front(&Parts::on_verified, parts_.get()))(std::move(moment));
}

Status Archiver::status() const {
  return parts_->status();
}

}  // namespace warren::archive
