#include "broker/ctl/backup/group_copier.h"

#include <fmt/format.h>

#include <algorithm>

#include "broker/ctl/progress.h"

namespace warren::ctl::backup {

namespace {

constexpr std::size_t fetch_bytes = 1800u << 10;   // a little less than a leader sends at once
constexpr std::size_t content_overhead = 64;       // an estimate of everything but the body
constexpr std::chrono::seconds flush_interval{5};  // what an interruption loses at most
constexpr int max_stale_answers = 10;

std::unexpected<Failure> malformed_answer() {
  return failure("the node's answer is malformed: use the warrenctl of the node's version");
}

}  // namespace

// A replaced leader may still answer, but cannot commit.
Checked<queue::BackupPage> GroupCopier::read(const queue::BackupRead& request, bool after_sync) {
  for (int stale = 0; stale < max_stale_answers; ++stale) {
    const std::string path =
        "/api/warren/backup/groups/" + name_ + (after_sync || stale > 0 ? "?sync=true" : "");
    auto reply = call_node(options_, {"POST", path, request.encode()});
    has_ended_ = !reply && reply.error().code == code_not_found && name_.contains('.');
    if (has_ended_) return queue::BackupPage();
    if (!reply) return std::unexpected(reply.error());
    page_ = std::move(reply->bytes);
    const auto page = queue::BackupPage::decode(page_);
    if (!page) return malformed_answer();
    if (page->term < term_) continue;
    term_ = page->term;
    return *page;
  }
  return failure("group " + name_ + " has returned to an earlier state", exit_unavailable);
}

Checked<> GroupCopier::sync() {
  if (const auto page = read({}, true); !page) return std::unexpected(page.error());
  return {};
}

Checked<EntryIndex> GroupCopier::add_to_index(std::string_view records) {
  const auto want = [this](const queue::BodyPart& content) {
    if (store_.find(content.at) == nullptr) missing_.push_back(content);
  };
  index_ += records;
  EntryIndex newest;
  for (ByteReader in(records); !in.at_end();) {
    const auto record = queue::IndexRecord::decode(in);
    if (!record) return malformed_answer();
    std::ranges::for_each(record->parts, want);
    if (record->is_message()) want({record->id, static_cast<std::uint32_t>(record->size)});
    newest = std::max(newest, record->id.entry);
  }
  return newest;
}

Checked<std::uint64_t> GroupCopier::list(queue::BackupRead::What what) {
  index_.clear();
  missing_.clear();
  queue::BackupRead request{what};
  EntryIndex began_at;
  do {
    const bool is_first = request.cursor.empty();
    const auto page = read(request, is_first);
    if (!page) return std::unexpected(page.error());
    if (is_first) began_at = page->applied;
    request.cursor = page->cursor;
    const auto newest = add_to_index(page->data);
    if (!newest) return std::unexpected(newest.error());
    // Newer messages are listed without a rest, because the listing must overtake the publishers.
    if (*newest <= began_at) throttle_.rest();
  } while (!request.cursor.empty());
  if (!std::ranges::is_sorted(missing_, {}, &queue::BodyPart::at))
    std::ranges::sort(missing_, {}, &queue::BodyPart::at);
  missing_.erase(std::unique(missing_.begin(), missing_.end()), missing_.end());
  if (!std::exchange(has_listed_, true)) {
    if (auto done = reuse_stored(missing_); !done) return std::unexpected(done.error());
    std::erase_if(missing_, [this](const auto& one) { return store_.find(one.at) != nullptr; });
  }
  throttle_.rest();
  std::uint64_t bytes = 0;
  for (const queue::BodyPart& content : missing_)
    bytes += content.size + content_overhead;
  return bytes;
}

// A cluster whose disks were all rolled back gives old ids to new messages. The newest stored
// message then differs from the cluster's, and nothing is reused.
Checked<> GroupCopier::reuse_stored(std::span<const queue::BodyPart> live) {
  if (auto done = store_.load_existing([this] { throttle_.rest(); }); !done) return done;
  std::vector<MessageId> ids;
  for (const queue::BodyPart& content : live)
    if (store_.find(content.at) != nullptr) ids.push_back(content.at);
  if (!ids.empty()) {
    const auto page = read({queue::BackupRead::What::contents, "", {ids.back()}});
    if (!page) return std::unexpected(page.error());
    const auto stored = store_.read(ids.back());
    if (!stored || *stored != ByteReader(page->data).string()) ids.clear();
  }
  store_.keep_only(ids);
  return {};
}

Checked<> GroupCopier::copy() {
  const std::vector<queue::BodyPart> wanted = std::exchange(missing_, {});
  Clock::time_point reported = Clock::now();
  for (std::size_t done = 0; done < wanted.size() && !has_ended_;) {
    const auto count = copy_page(std::span(wanted).subspan(done));
    if (!count) return std::unexpected(count.error());
    done += *count;
    const bool is_due = Clock::now() >= reported + flush_interval;
    if (is_due || store_.unflushed_bytes() >= ContentStore::file_bytes)
      if (auto flushed = store_.flush(); !flushed) return flushed;
    if (is_due) {
      say(options_, fmt::format("  group {}: {}%", name_, 100 * done / wanted.size()));
      reported = Clock::now();
    }
    throttle_.rest();
  }
  std::string().swap(page_);
  return store_.flush();
}

Checked<std::size_t> GroupCopier::copy_page(std::span<const queue::BodyPart> wanted) {
  queue::BackupRead request;
  std::size_t bytes = 0;
  for (const queue::BodyPart& content : wanted) {
    if (bytes >= fetch_bytes || request.ids.size() == queue::BackupRead::max_ids) break;
    request.ids.push_back(content.at);
    bytes += content.size + content_overhead;
  }
  const auto page = read(request);
  if (!page) return std::unexpected(page.error());
  std::size_t count = 0;
  for (ByteReader in(page->data); !in.at_end(); ++count) {
    const std::string_view saved = in.string();
    const auto content = queue::decode_saved_content(saved);
    if (!in.ok() || count == request.ids.size() || (!content && !saved.empty()))
      return malformed_answer();
    // The store empties the body and the properties of a settled message in an entry that it keeps.
    if (!content || content->body.size() != wanted[count].size || content->size() == 0) continue;
    store_.add(wanted[count].at, saved);
    copied_bytes_ += saved.size();
  }
  if (count == 0 && !has_ended_) return malformed_answer();
  return count;
}

}  // namespace warren::ctl::backup
