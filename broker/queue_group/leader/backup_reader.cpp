#include "broker/queue_group/leader/backup_reader.h"

#include <algorithm>
#include <utility>

#include "broker/queue_group/parts/group_listing.h"

namespace warren::queue_group {

namespace {

// These bound the time for which one request occupies the reactor and the disk.
constexpr std::size_t backup_page_records = 16384;
constexpr std::size_t backup_page_bytes = 2u << 20;
constexpr std::size_t backup_entry_bytes = 32u << 20;

}  // namespace

void BackupReader::read(const Requester& requester, std::string_view request) {
  auto wanted = queue::BackupRead::decode(request);
  if (!wanted || std::ranges::any_of(wanted->ids, [this](MessageId id) {
        return !id.entry || id.entry > group_.state.applied();
      }))
    return streams_.reply(requester, PartReply());
  if (wanted->what == queue::BackupRead::What::contents)
    return fetches_.push_back({requester, std::move(wanted->ids)});
  const queue::IndexPage page = list_group(group_.state, *wanted, group_.ports.wall_offset().ms,
                                           backup_page_records, group_.ports.standstills());
  reply(requester, page.cursor, page.records);
}

void BackupReader::turn() {
  for (auto fetch = fetches_.begin(); fetch != fetches_.end();)
    fetch = advance(*fetch) ? fetches_.erase(fetch) : fetch + 1;
}

bool BackupReader::advance(Fetch& fetch) {
  while (fetch.copied < fetch.ids.size() && fetch.data.size() < backup_page_bytes &&
         fetch.entry_bytes < backup_entry_bytes) {
    ask_ahead(fetch);
    if (!fetch.entries.front()->arrived && !fetch.entries.front()->is_unreadable) return false;
    if (copy_entry(fetch)) continue;
    // The contents before that entry are sent, and the next request then begins with it.
    if (fetch.copied > 0) break;
    streams_.reply(fetch.requester, PartReply());
    return true;
  }
  reply(fetch.requester, "", fetch.data.str());
  return true;
}

// Leaves half of the reads to consumers.
void BackupReader::ask_ahead(Fetch& fetch) {
  const std::size_t most = std::max<std::size_t>(group_.config.reads / 2, 1);
  while (fetch.asked < fetch.ids.size() && fetch.entries.size() < most) {
    const EntryIndex entry = fetch.ids[fetch.asked].entry;
    fetch.entries.push_back(contents_.want(entry));
    while (fetch.asked < fetch.ids.size() && fetch.ids[fetch.asked].entry == entry)
      ++fetch.asked;
  }
}

bool BackupReader::copy_entry(Fetch& fetch) {
  const std::shared_ptr<const Wanted> wanted = std::move(fetch.entries.front());
  fetch.entries.pop_front();
  const EntryIndex entry = fetch.ids[fetch.copied].entry;
  if (wanted->contents)
    fetch.entry_bytes += wanted->contents->bytes;
  else if (group_.machine().names_entry(entry))
    return false;
  for (; fetch.copied < fetch.asked && fetch.ids[fetch.copied].entry == entry &&
         fetch.data.size() < backup_page_bytes;
       ++fetch.copied) {
    if (const queue::Content* content = wanted->at(fetch.ids[fetch.copied].slot))
      queue::encode_saved_content(fetch.data, *content);
    else
      fetch.data.string("");
  }
  return true;
}

void BackupReader::reply(const Requester& requester, std::string_view cursor,
                         std::string_view data) {
  const queue::BackupPage page{term_, group_.state.applied(), cursor, data};
  streams_.reply(requester, PartReply{Bytes(page.encode())});
}

}  // namespace warren::queue_group
