// An archive that a test writes by hand into a bucket in memory.
#pragma once

#include <algorithm>
#include <map>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "broker/archive/format/names.h"
#include "broker/archive/format/objects.h"
#include "broker/bucket/bucket.h"

namespace warren::archive {

// Its pages have two objects.
class MapBucket final : public bucket::Bucket {
 public:
  void put(std::string name, std::string bytes, bucket::Finished<void> done) override {
    objects[name] = std::move(bytes);
    done({});
  }
  void get(std::string name, bucket::Finished<std::string> done) override {
    const auto found = objects.find(name);
    if (found == objects.end()) return done(fail(ReplyCode::not_found, "no such object"));
    done(found->second);
  }
  void list(std::string prefix, std::string after, bucket::Finished<bucket::Page> done) override {
    bucket::Page page;
    for (const auto& [name, bytes] : objects)
      if (name.starts_with(prefix) && name > after) page.objects.push_back({name, bytes.size()});
    page.is_last = page.objects.size() <= 2;
    page.objects.resize(std::min<std::size_t>(page.objects.size(), 2));
    done(page);
  }
  void remove(std::vector<std::string> names, bucket::Finished<void> done) override {
    for (const std::string& name : names)
      objects.erase(name);
    done({});
  }

  void add(const std::string& name, Payload payload) {
    objects[name] = std::move(payload).seal(name);
  }

  std::map<std::string, std::string> objects;
};

// Each entry's data is `text`.
inline Payload run_with(const RunHead& head, const std::vector<std::uint64_t>& indexes,
                        const std::string& text = "x") {
  std::vector<storage::ReadEntry> reads;
  reads.reserve(indexes.size());
  for (const std::uint64_t index : indexes)
    reads.push_back({raft::Index(index),
                     raft::Entry{raft::Term(2), raft::Index(index), raft::EntryKind::command,
                                 std::make_shared<const std::string>(text)}});
  Payload payload = encode_entries(reads);
  close_run(payload, head);
  return payload;
}

inline RunHead run_head(std::uint32_t group, std::uint64_t after, std::uint64_t through,
                        std::uint64_t exact_from = 0) {
  return {raft::GroupId(group), raft::Index(after), raft::Index(through), raft::Index(exact_from)};
}

}  // namespace warren::archive
