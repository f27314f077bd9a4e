#include "broker/ctl/backup/omissions.h"

#include <fmt/format.h>

#include <algorithm>

#include "broker/ctl/format.h"

namespace warren::ctl::backup {

void add_omissions(boost::json::object& manifest, const std::vector<Omission>& omissions) {
  if (omissions.empty()) return;
  boost::json::array& rows = manifest["omissions"].emplace_array();
  for (const Omission& omission : omissions)
    rows.push_back(boost::json::object{{"queue_id", omission.queue_id}, {"text", omission.text}});
}

std::vector<Omission> omissions_of(const boost::json::object& manifest) {
  std::vector<Omission> omissions;
  for (const boost::json::value& row : items_at(manifest, "omissions"))
    omissions.push_back(
        {json_util::count_at(row, "queue_id").value_or(0), json_util::text_at(row, "text")});
  return omissions;
}

std::vector<std::string> omission_texts(const std::vector<Omission>& omissions) {
  constexpr std::size_t max_texts = 100;
  std::vector<std::string> texts;
  for (std::size_t i = 0; i < std::min(omissions.size(), max_texts); ++i)
    texts.push_back(omissions[i].text);
  if (omissions.size() > max_texts)
    texts.push_back(fmt::format("messages of {} more queues, which its manifest.json names",
                                omissions.size() - max_texts));
  return texts;
}

}  // namespace warren::ctl::backup
