#include "broker/node/jobs/stored_position.h"

#include <utility>

namespace warren {

bool StoredPosition::follow(const catalog::Snapshot& catalog) {
  if (std::exchange(*was_written_, false)) stored_ = sent_;
  const auto* found = catalog.parameters().find({"", catalog::internal_component, name_});
  const std::string text = found != nullptr ? found->value : "";
  if (text == stored_) return false;
  stored_ = text;
  if (text == sent_) return false;
  sent_ = text;
  position_ = std::make_shared<shovel::StreamPosition>(shovel::StreamPosition::read(text));
  return true;
}

// A deletion has no condition, so an empty position is stored instead.
std::string StoredPosition::text_to_store() const {
  return position_->source.empty() && !stored_.empty() ? "{}" : position_->text();
}

bool StoredPosition::is_start_saved() const {
  return position_->source.empty() ||
         shovel::StreamPosition::read(stored_).source == position_->source;
}

// The condition keeps a node that has lost the shovel from overwriting its successor's position.
void StoredPosition::save(CatalogWriter& writer) {
  if (is_saved() || writer.is_writing(name_)) return;
  sent_ = text_to_store();
  writer.write(name_, catalog::PutParameter{"", catalog::internal_component, name_, sent_, stored_},
               [was_written = was_written_](const Result<void>& result) {
                 *was_written = result.has_value();
               });
}

}  // namespace warren
