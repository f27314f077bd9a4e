#include "broker/node/backup/archive_verifier.h"

#include <pthread.h>

#include <atomic>
#include <functional>
#include <memory>
#include <random>
#include <stop_token>
#include <vector>

#include "broker/archive/restore/restore.h"
#include "broker/runtime/log.h"

namespace warren {

namespace {

constexpr char verification_cancelled[] = "the verification was cancelled";

// Fails its open requests at a stop, so that a bucket which does not answer delays nothing.
class StoppableBucket final : public bucket::Bucket {
 public:
  StoppableBucket(std::shared_ptr<Bucket> inner, std::stop_token stop)
      : inner_(std::move(inner)), stop_(std::move(stop)) {}

  void put(std::string name, std::string bytes, bucket::Finished<void> done) override {
    inner_->put(std::move(name), std::move(bytes), or_stopped(std::move(done)));
  }
  void get(std::string name, bucket::Finished<std::string> done) override {
    inner_->get(std::move(name), or_stopped(std::move(done)));
  }
  void list(std::string prefix, std::string after, bucket::Finished<bucket::Page> done) override {
    inner_->list(std::move(prefix), std::move(after), or_stopped(std::move(done)));
  }
  void remove(std::vector<std::string> names, bucket::Finished<void> done) override {
    inner_->remove(std::move(names), or_stopped(std::move(done)));
  }

 private:
  template <typename Value>
  bucket::Finished<Value> or_stopped(bucket::Finished<Value> done) const {
    const bucket::Finished<Value> once = [has_ended = std::make_shared<std::atomic<bool>>(false),
                                          done = std::move(done)](Result<Value> result) {
      if (!has_ended->exchange(true)) done(std::move(result));
    };
    const auto on_stop = std::make_shared<std::stop_callback<std::function<void()>>>(
        stop_, [once] { once(fail(ReplyCode::connection_forced, verification_cancelled)); });
    return [once, on_stop](Result<Value> result) { once(std::move(result)); };
  }

  const std::shared_ptr<Bucket> inner_;
  const std::stop_token stop_;
};

}  // namespace

Result<http::Verification> ArchiveVerifier::start(std::string url,
                                                  std::optional<std::uint64_t> until_ms) {
  const std::lock_guard lock(mutex_);
  if (is_running())
    return fail(ReplyCode::resource_locked,
                "this node is already verifying " + latest_->url +
                    ": wait until that ends, or run 'warrenctl verify_archive --cancel'");
  auto opened = open_bucket_(url);
  if (!opened) return std::unexpected(opened.error());
  stop_ = std::stop_source();
  thread_ = storage::Thread::start(
      [this, inner = *std::move(opened), until_ms, stop = stop_.get_token()]() mutable {
        pthread_setname_np(pthread_self(), "verify archive");
        // The bucket is closed before finish(), because the next start() joins this thread.
        auto stoppable = std::make_unique<StoppableBucket>(std::move(inner), stop);
        const Result<void> result = verify(*stoppable, until_ms, stop);
        stoppable.reset();
        finish(result, stop.stop_requested());
      });
  if (!thread_)
    return fail(ReplyCode::resource_error,
                "no thread can be started: raise the limit of processes");
  std::random_device random;
  latest_ = {.id = std::uniform_int_distribution<std::uint64_t>()(random), .url = std::move(url)};
  return *latest_;
}

std::optional<http::Verification> ArchiveVerifier::latest() const {
  const std::lock_guard lock(mutex_);
  return latest_;
}

bool ArchiveVerifier::cancel() {
  std::unique_lock lock(mutex_);
  if (!is_running()) return false;
  std::stop_source source = stop_;
  lock.unlock();  // the stop runs the callbacks of the open requests
  source.request_stop();
  return true;
}

bool ArchiveVerifier::is_running() const {
  return latest_ && latest_->state == http::Verification::State::running;
}

Result<void> ArchiveVerifier::verify(bucket::Bucket& bucket, std::optional<std::uint64_t> until_ms,
                                     const std::stop_token& stop) {
  const Result<archive::Moment> moment = archive::find_moment(bucket, until_ms);
  if (!moment) return std::unexpected(moment.error());
  {
    const std::lock_guard lock(mutex_);
    latest_->moment_ms = moment->time_ms;
    latest_->cluster_name = moment->cluster_name;
    latest_->gaps = moment->gaps;
  }
  const auto on_progress = [&](const archive::ReadProgress& read) {
    const std::lock_guard lock(mutex_);
    latest_->bytes = read.bytes;
    latest_->total_bytes = read.total_bytes;
    latest_->objects = read.objects;
    latest_->total_objects = read.total_objects;
    return !stop.stop_requested();
  };
  const Result<archive::ReadProgress> read = archive::verify(bucket, *moment, on_progress);
  // Only archive::damaged_object has this code. A bucket's outage says nothing about the objects.
  const bool has_result = read || read.error().code == ReplyCode::internal_error;
  if (on_verified_ && has_result && moment->is_newest && !stop.stop_requested())
    on_verified_({latest()->url, moment->timeline, moment->time_ms, read.has_value()});
  if (!read) return std::unexpected(read.error());
  on_progress(*read);
  return {};
}

void ArchiveVerifier::finish(const Result<void>& result, bool is_cancelled) {
  using enum http::Verification::State;
  const std::lock_guard lock(mutex_);
  latest_->state = result ? passed : failed;
  if (result) return runtime::log_info("the archive at {} has passed a verification", latest_->url);
  latest_->error = is_cancelled ? verification_cancelled : result.error().text;
  runtime::log_warning("the archive at {} was not verified: {}", latest_->url, latest_->error);
}

}  // namespace warren
