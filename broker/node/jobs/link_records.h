// LinkRecords: saves the records of this node's links, and runs the cleanups in this node's slots.
// A record is in the slot of its link, so a link and its cleanup never run on different nodes.
// Owned by LinkJobs through a shared pointer; lives on its reactor.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <string_view>

#include "broker/federation/link.h"
#include "broker/federation/record_book.h"
#include "broker/jobs/slot_table.h"
#include "broker/node/jobs/catalog_writer.h"
#include "broker/runtime/reactor.h"

namespace warren {

class LinkRecords : public std::enable_shared_from_this<LinkRecords> {
 public:
  // `links` outlives this object.
  LinkRecords(runtime::Reactor& reactor, CatalogWriter& writer, const federation::Links& links)
      : reactor_(reactor), writer_(writer), links_(links) {}

  void follow(const catalog::ParameterBook& parameters);
  void on_link_changed(std::string_view key);
  // Call it when the node's slots or the cluster's name have changed.
  void review_all();
  // Writes what is due, and starts cleanups with a copy of `context`.
  void poll(const jobs::Slots& slots, const federation::LinkContext& context);

  const federation::RecordBook& book() const { return book_; }
  // Implements LinkContext::save_record.
  static boost::asio::awaitable<shovel::Outcome<>> save(std::weak_ptr<LinkRecords> weak,
                                                        federation::LinkRecord record);

 private:
  struct Cleanup {
    BootTime began{0}, due{0};
    Milliseconds delay{0};
    std::uint64_t attempt = 0;  // the one under way; 0 if there is none
  };

  bool review(const std::string& name, const jobs::Slots& slots, const std::string& cluster_name);
  void start_cleanups(const federation::LinkContext& context);
  static boost::asio::awaitable<void> run_cleanup(std::weak_ptr<LinkRecords> weak, std::string name,
                                                  std::uint64_t attempt,
                                                  federation::LinkContext context);
  void store_error(const std::string& name, const std::string& error);
  bool is_current(const std::string& name, std::uint64_t attempt) const;
  void on_attempt_ended(const federation::LinkRecord& record, const std::string& name,
                        const shovel::Outcome<>& outcome);

  runtime::Reactor& reactor_;
  CatalogWriter& writer_;
  const federation::Links& links_;
  catalog::ParameterBook parameters_;  // those that `book_` was read from
  federation::RecordBook book_;
  // The keys of these are the names of records.
  std::set<std::string> to_review_;
  std::map<std::string, Cleanup> cleanups_;
  std::set<std::string> cleaned_;                     // only the record is left to delete
  std::set<std::pair<BootTime, std::string>> queue_;  // of the cleanups that wait, by due time
  std::uint64_t last_attempt_ = 0, attempts_under_way_ = 0;
};

}  // namespace warren
