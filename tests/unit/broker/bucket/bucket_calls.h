// Blocking calls of a Bucket, and a folder that ends with its test.
#pragma once

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <cstdlib>
#include <filesystem>
#include <future>

#include "broker/bucket/bucket.h"

namespace warren::bucket {

using testing::AllOf;
using testing::ElementsAre;
using testing::HasSubstr;
using testing::IsEmpty;
using testing::Not;

template <typename Value>
struct Pending {
  Finished<Value> callback() const {
    return [promise = promise](Result<Value> result) { promise->set_value(std::move(result)); };
  }
  Result<Value> wait() const { return promise->get_future().get(); }

  std::shared_ptr<std::promise<Result<Value>>> promise =
      std::make_shared<std::promise<Result<Value>>>();
};

inline Result<void> put(Bucket& bucket, std::string name, std::string bytes = "x") {
  const Pending<void> pending;
  bucket.put(std::move(name), std::move(bytes), pending.callback());
  return pending.wait();
}

inline Result<std::string> get(Bucket& bucket, std::string name) {
  const Pending<std::string> pending;
  bucket.get(std::move(name), pending.callback());
  return pending.wait();
}

inline Result<Page> list(Bucket& bucket, std::string prefix = "", std::string after = "") {
  const Pending<Page> pending;
  bucket.list(std::move(prefix), std::move(after), pending.callback());
  return pending.wait();
}

inline Result<void> remove_objects(Bucket& bucket, std::vector<std::string> names) {
  const Pending<void> pending;
  bucket.remove(std::move(names), pending.callback());
  return pending.wait();
}

inline std::vector<std::string> names_in(const Result<Page>& page) {
  if (!page) return {page.error().text};
  std::vector<std::string> names;
  for (const ObjectInfo& object : page->objects)
    names.push_back(object.name);
  return names;
}

template <typename Value>
Error error_of(const Result<Value>& result) {
  return result ? Error{ReplyCode::success, ""} : result.error();
}

struct ScratchFolder {
  ScratchFolder() {
    std::string pattern = testing::TempDir() + "warren_bucket_XXXXXX";
    path = mkdtemp(pattern.data());
  }
  ~ScratchFolder() { std::filesystem::remove_all(path); }

  std::filesystem::path path;
};

}  // namespace warren::bucket
