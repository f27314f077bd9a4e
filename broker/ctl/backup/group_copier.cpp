#include "broker/ctl/backup/group_copier.h"

#include <fmt/format.h>

#include <algorithm>

#include "broker/ctl/progress.h"
#include "broker/queue/backup/saved_state.h"
#include "broker/queue/part_id.h"

namespace warren::ctl::backup {

namespace {

constexpr std::size_t fetch_bytes = 1800u << 10;   // a little less than a leader sends at once
constexpr std::size_t content_overhead = 64;       // an estimate of everything but the body
constexpr std::chrono::seconds flush_interval{5};  // what an interruption loses at most

}  // namespace

GroupCopier::GroupCopier(const Options& options, Throttle& throttle, const Folder& folder,
                         std::string name, std::string prefix)
    : options_(options),
      throttle_(throttle),
      scratch_directory_(folder.path()),
      reader_(options, std::move(name)),
      store_(folder.data(), std::move(prefix)) {}

Checked<std::uint64_t> GroupCopier::list(queue::BackupRead::What what) {
  const bool is_first_listing = !listing_;
  listing_.emplace(scratch_directory_);
  queue::BackupRead request{what};
  EntryIndex began_at;
  do {
    const bool is_first = request.cursor.empty();
    const auto page = reader_.read(request, is_first);
    if (!page) return std::unexpected(page.error());
    if (is_first) began_at = page->applied;
    request.cursor = page->cursor;
    const auto newest = listing_->add(page->data);
    if (!newest) return std::unexpected(newest.error());
    if (what == queue::BackupRead::What::all)
      for (ByteReader in(page->data); !in.at_end();)
        early_offsets_.add(*queue::IndexRecord::decode(in));  // the listing has checked them
    // Newer messages are listed without a rest, because the listing must overtake the publishers.
    if (*newest <= began_at) throttle_.rest();
  } while (!request.cursor.empty());
  missing_bytes_ = 0;
  Checked<> done = is_first_listing ? reuse_stored() : Checked<>();
  if (done)
    done = for_each_missing([this](const queue::BodyPart& content) {
      missing_bytes_ += content.size + content_overhead;
      return Checked<>();
    });
  reader_.release();
  if (!done) return std::unexpected(done.error());
  throttle_.rest();
  return missing_bytes_;
}

// A content that the cluster cannot read may be in a file that would not be reused otherwise.
Checked<> GroupCopier::for_each_missing(
    const std::function<Checked<>(const queue::BodyPart&)>& visit) {
  const Checked<> done =
      listing_->for_each_content([&](const queue::BodyPart& content) -> Checked<> {
        if (is_unreadable(content.at.entry)) return store_.reinstate(content.at);
        const auto location = store_.find(content.at);
        if (!location) return std::unexpected(location.error());
        return *location ? Checked<>() : visit(content);
      });
  store_.release();
  return done;
}

// A cluster whose disks were all rolled back gives old ids to new messages. The newest stored
// message then differs from the cluster's, and nothing is reused.
Checked<> GroupCopier::reuse_stored() {
  if (auto done = store_.load_existing([this] { throttle_.rest(); }); !done) return done;
  std::optional<queue::BodyPart> newest;
  const Checked<> done =
      listing_->for_each_content([&](const queue::BodyPart& content) -> Checked<> {
        const auto is_stored = store_.mark_live(content.at);
        if (!is_stored) return std::unexpected(is_stored.error());
        if (*is_stored) newest = content;
        return {};
      });
  if (!done) return done;
  const Checked<bool> matches = newest ? matches_cluster(*newest) : Checked<bool>(false);
  if (!matches) return std::unexpected(matches.error());
  store_.reuse_through(*matches ? newest->at : MessageId());
  return {};
}

// Of a content that the cluster cannot read, only the size can be compared.
Checked<bool> GroupCopier::matches_cluster(const queue::BodyPart& content) {
  const auto page = reader_.fetch({&content, 1});
  if (!page) return std::unexpected(page.error());
  const auto stored = store_.read(content.at);
  if (!stored) return false;
  if (*page) return *stored == ByteReader(**page).string();
  unreadable_.insert(content.at.entry);
  const auto decoded = queue::decode_saved_content(*stored);
  return decoded && decoded->body.size() == content.size;
}

Checked<> GroupCopier::copy() {
  if (missing_bytes_ == 0) return {};
  std::vector<queue::BodyPart> wanted;
  std::uint64_t wanted_bytes = 0, done_bytes = 0;
  Clock::time_point reported = Clock::now();
  Checked<> done = for_each_missing([&](const queue::BodyPart& content) -> Checked<> {
    wanted.push_back(content);
    wanted_bytes += content.size + content_overhead;
    if (wanted_bytes < fetch_bytes && wanted.size() < queue::BackupRead::max_ids) return {};
    if (auto copied = copy_all(wanted); !copied) return copied;
    wanted.clear();
    done_bytes += std::exchange(wanted_bytes, 0);
    if (Clock::now() < reported + flush_interval) return {};
    say(options_,
        fmt::format("  group {}: {}%", reader_.name(), 100 * done_bytes / missing_bytes_));
    reported = Clock::now();
    return store_.flush();
  });
  if (done) done = copy_all(wanted);
  reader_.release();
  store_.release();
  return done ? store_.flush() : done;
}

Checked<> GroupCopier::copy_all(std::span<const queue::BodyPart> wanted) {
  while (!wanted.empty() && !reader_.has_ended()) {
    const MessageId first = wanted.front().at;
    if (is_unreadable(first.entry)) {
      if (auto done = store_.reinstate(first); !done) return done;
      wanted = wanted.subspan(1);
      continue;
    }
    const auto page = reader_.fetch(wanted);
    if (!page) return std::unexpected(page.error());
    if (!*page) {
      unreadable_.insert(first.entry);
      continue;
    }
    const auto count = store_page(**page, wanted);
    if (!count) return std::unexpected(count.error());
    wanted = wanted.subspan(*count);
    if (store_.unflushed_bytes() >= ContentStore::file_bytes)
      if (auto done = store_.flush(); !done) return done;
    throttle_.rest();
  }
  return {};
}

Checked<std::size_t> GroupCopier::store_page(std::string_view page,
                                             std::span<const queue::BodyPart> wanted) {
  std::size_t count = 0;
  for (ByteReader in(page); !in.at_end(); ++count) {
    const std::string_view saved = in.string();
    const auto content = queue::decode_saved_content(saved);
    if (!in.ok() || count == wanted.size() || (!content && !saved.empty()))
      return malformed_answer();
    // The store empties the body and the properties of a settled message in an entry that it keeps.
    if (!content || content->body.size() != wanted[count].size || content->size() == 0) continue;
    if (auto done = store_.add(wanted[count].at, saved); !done)
      return std::unexpected(done.error());
    copied_bytes_ += saved.size();
  }
  if (count == 0 && !reader_.has_ended()) return malformed_answer();
  return count;
}

// A cursor begins with the id of a part. Commits wait for the offsets, so those are not throttled.
Checked<> GroupCopier::copy_state(State wanted, FileWriter& file) {
  const bool wants_offsets = wanted == State::group_offsets;
  const std::string start(wants_offsets ? 1 : 0, static_cast<char>(queue::topic_group_part_id));
  queue::BackupRead request{queue::BackupRead::What::state, start};
  do {
    const auto page = reader_.read(request, request.cursor == start);
    if (!page) return std::unexpected(page.error());
    if (request.cursor.empty()) state_entry_ = page->applied;
    request.cursor = page->cursor;
    ByteWriter kept;
    for (ByteReader in(page->data); !in.at_end();) {
      const auto state = queue::SavedState::decode(in);
      if (!state) return malformed_answer();
      if ((state->part == queue::topic_group_part_id) == wants_offsets) state->encode(kept);
    }
    if (auto done = file.append(kept.str()); !done) return done;
    if (!wants_offsets) throttle_.rest();
  } while (!request.cursor.empty() && request.cursor.starts_with(start));
  reader_.release();
  return {};
}

Checked<> GroupCopier::read_cut() {
  const auto page = reader_.read({queue::BackupRead::What::open_transactions}, true);
  if (!page) return std::unexpected(page.error());
  cut_ = {page->applied, {}};
  for (ByteReader in(page->data); !in.at_end();) {
    const QueueId stream(in.varint());
    cut_.open.emplace(stream, in.varint());
    if (!in.ok()) return malformed_answer();
  }
  return {};
}

}  // namespace warren::ctl::backup
