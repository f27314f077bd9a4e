#include "broker/archive/writer/bucket_client.h"

#include <vector>

namespace warren::archive {

void BucketClient::walk(const std::string& prefix, std::string after, Visit visit,
                        Done<void> done) {
  const auto on_page = [this, prefix, visit = std::move(visit),
                        done = std::move(done)](Result<bucket::Page> page) {
    if (!page) return done(std::unexpected(page.error()));
    std::vector<std::string> unwanted;
    for (const bucket::ObjectInfo& object : page->objects) {
      const Verdict verdict = visit(object.name);
      if (verdict == Verdict::remove) unwanted.push_back(object.name);
      if (verdict != Verdict::stop) continue;
      page->is_last = true;
      break;
    }
    const std::string last = page->is_last ? "" : page->objects.back().name;
    const auto go_on = [this, prefix, last, visit, done](const Result<void>& removed) {
      if (!removed || last.empty()) return done(removed);
      walk(prefix, last, visit, done);
    };
    if (unwanted.empty()) return go_on({});
    bucket_->remove(std::move(unwanted), inbox_.to(go_on));
  };
  bucket_->list(prefix, std::move(after), inbox_.to(on_page));
}

}  // namespace warren::archive
