#include "broker/archive/restore/bucket_reader.h"

#include <deque>
#include <future>
#include <memory>
#include <utility>

#include "broker/archive/format/objects.h"

namespace warren::archive {

namespace {

// With 50 ms for each request, these allow 640 objects or 640 MiB a second.
constexpr std::size_t most_requests_ahead = 32;
constexpr std::uint64_t most_bytes_ahead = 32u << 20;

template <typename Value>
std::future<Result<Value>> result_of(const std::function<void(bucket::Finished<Value>)>& request) {
  const auto promise = std::make_shared<std::promise<Result<Value>>>();
  auto result = promise->get_future();
  request([promise](Result<Value> value) { promise->set_value(std::move(value)); });
  return result;
}

std::future<Result<std::string>> request_object(bucket::Bucket& bucket, const std::string& name) {
  return result_of<std::string>([&](const auto& done) {
    bucket.get(name, [name, done](Result<std::string> bytes) {
      if (!bytes && bytes.error().code == ReplyCode::not_found)
        bytes = std::unexpected(damaged_object(name, "is missing"));
      done(std::move(bytes));
    });
  });
}

}  // namespace

Result<std::string> BucketReader::get(const std::string& name) {
  return request_object(bucket_, name).get();
}

Result<void> BucketReader::list(const std::string& prefix, std::string after,
                                const std::function<bool(const bucket::ObjectInfo&)>& visit) {
  while (true) {
    const auto page =
        result_of<bucket::Page>([&](const auto& done) { bucket_.list(prefix, after, done); }).get();
    if (!page) return std::unexpected(page.error());
    for (const bucket::ObjectInfo& object : page->objects)
      if (!visit(object)) return {};
    if (page->is_last) return {};
    after = page->objects.back().name;
  }
}

Result<void> BucketReader::get_all(std::span<const bucket::ObjectInfo> objects, const Take& take) {
  std::deque<std::future<Result<std::string>>> ahead;
  std::uint64_t bytes_ahead = 0;
  auto next = objects.begin();
  for (const bucket::ObjectInfo& object : objects) {
    for (; next != objects.end() && ahead.size() < most_requests_ahead &&
           bytes_ahead < most_bytes_ahead;
         ++next) {
      ahead.push_back(request_object(bucket_, next->name));
      bytes_ahead += next->bytes;
    }
    const Result<std::string> bytes = ahead.front().get();
    ahead.pop_front();
    bytes_ahead -= object.bytes;
    if (!bytes) return std::unexpected(bytes.error());
    if (auto taken = take(object, *bytes); !taken) return taken;
  }
  return {};
}

}  // namespace warren::archive
