#include "broker/bucket/pooled_bucket.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "broker/base/printable.h"
#include "broker/config/values.h"

namespace warren::bucket {

namespace {

std::unexpected<Error> invalid_name() {
  return fail(ReplyCode::precondition_failed,
              "an object's name is invalid: check the archive with 'warrenctl verify_archive'");
}

}  // namespace

bool is_plain_path(std::string_view path) {
  const auto is_special = [](std::string_view part) {
    return part.empty() || part == "." || part == "..";
  };
  return !path.empty() && printable(path) == path &&
         std::ranges::none_of(config::split(path, '/'), is_special);
}

PooledBucket::PooledBucket(std::string url, std::shared_ptr<BlockingBucket> blocking,
                           PoolTimes times)
    : url_(url.ends_with('/') ? std::move(url) : url + "/"),
      blocking_(std::move(blocking)),
      pool_(std::make_shared<WorkerPool>(times)) {}

PooledBucket::~PooledBucket() {
  pool_->stop();
}

template <typename Value>
void PooledBucket::submit(std::string_view verb, std::string_view name, Finished<Value> done,
                          std::function<Result<Value>(BlockingBucket&, const Call&)> work) {
  const auto result = std::make_shared<Result<Value>>();
  pool_->submit([result, blocking = blocking_,
                 work = std::move(work)](const Call& call) { *result = work(*blocking, call); },
                [result, action = fmt::format("cannot {} {}{}: ", verb, url_, name),
                 done = std::move(done)](std::optional<Error> failure) {
                  if (!failure && *result) return done(std::move(*result));
                  const Error& error = failure ? *failure : result->error();
                  done(fail(error.code, printable(action + error.text)));
                });
}

void PooledBucket::put(std::string name, std::string bytes, Finished<void> done) {
  submit<void>("write", name, std::move(done),
               [name, bytes = std::move(bytes)](auto& bucket, auto& call) -> Result<void> {
                 if (!is_plain_path(name)) return invalid_name();
                 if (bytes.size() <= max_object_bytes) return bucket.put(name, bytes, call);
                 return fail(ReplyCode::content_too_large, "an object may have at most 1 GiB");
               });
}

void PooledBucket::get(std::string name, Finished<std::string> done) {
  submit<std::string>("read", name, std::move(done), [name](auto& bucket, auto& call) {
    return is_plain_path(name) ? bucket.get(name, call) : invalid_name();
  });
}

void PooledBucket::list(std::string prefix, std::string after, Finished<Page> done) {
  submit<Page>("list", prefix, std::move(done),
               [prefix, after = std::move(after)](auto& bucket, auto& call) {
                 return bucket.list(prefix, after, call);
               });
}

void PooledBucket::remove(std::vector<std::string> names, Finished<void> done) {
  if (names.empty()) return done({});  // S3 refuses an empty list
  submit<void>("delete from", "", std::move(done),
               [names = std::move(names)](auto& bucket, auto& call) -> Result<void> {
                 if (!std::ranges::all_of(names, is_plain_path)) return invalid_name();
                 if (names.size() <= max_names_per_request) return bucket.remove(names, call);
                 return fail(ReplyCode::content_too_large, "a request may have at most 1000 names");
               });
}

}  // namespace warren::bucket
