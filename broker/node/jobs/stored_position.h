// StoredPosition: keeps one shovel's stream position and the catalog's copy of it in step. It
// outlives the shovel's pauses and restarts on this node. Lives on the reactor of NodeJobs.
#pragma once

#include <memory>
#include <string>
#include <string_view>

#include "broker/catalog/snapshot.h"
#include "broker/node/jobs/catalog_writer.h"
#include "broker/shovel/stream_position.h"

namespace warren {

class StoredPosition {
 public:
  explicit StoredPosition(std::string_view claim) : name_(shovel::position_name(claim)) {}

  // For the shovel to advance.
  const std::shared_ptr<shovel::StreamPosition>& shared() const { return position_; }
  // Returns true if another node, a restore or a new shovel of this name has changed the stored
  // position. That one then counts, and the shovel must be restarted.
  bool follow(const catalog::Snapshot& catalog);
  bool is_saved() const { return text_to_store() == stored_; }
  // False while another node would start as configured, and could skip records.
  bool is_start_saved() const;
  // Does nothing while a write is in flight, so repeat it until is_saved().
  void save(CatalogWriter& writer);

 private:
  std::string text_to_store() const;

  std::string name_;
  std::shared_ptr<shovel::StreamPosition> position_ = std::make_shared<shovel::StreamPosition>();
  std::string stored_, sent_;  // the last texts that were read and written
  // `sent_` was stored. It may have been deleted again before follow() could see it.
  std::shared_ptr<bool> was_written_ = std::make_shared<bool>(false);
};

}  // namespace warren
