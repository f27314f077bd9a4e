// The queries of proto/archiving.proto. Only members may send them.
#pragma once

#include <string_view>

#include "broker/peers/queries.h"
#include "proto/archiving.pb.h"

namespace warren::archive {

struct SurveyQuery : peers::Query<proto::ArchiveSurveyRequest, proto::ArchiveSurveyReply> {
  static constexpr std::string_view method = "/warren.proto.Archiving/Survey";
};
struct HoldQuery : peers::Query<proto::HoldCommitsRequest, proto::HoldCommitsReply> {
  static constexpr std::string_view method = "/warren.proto.Archiving/HoldCommits";
};
struct ReleaseQuery : peers::Query<proto::ReleaseCommitsRequest, proto::ReleaseCommitsReply> {
  static constexpr std::string_view method = "/warren.proto.Archiving/ReleaseCommits";
};
struct UploadQuery : peers::Query<proto::UploadRequest, proto::UploadReply> {
  static constexpr std::string_view method = "/warren.proto.Archiving/Upload";
};
struct HurryQuery : peers::Query<proto::HurryRequest, proto::HurryReply> {
  static constexpr std::string_view method = "/warren.proto.Archiving/Hurry";
};
struct CheckHistoryQuery : peers::Query<proto::CheckHistoryRequest, proto::CheckHistoryReply> {
  static constexpr std::string_view method = "/warren.proto.Archiving/CheckHistory";
};
struct CheckBucketQuery : peers::Query<proto::CheckBucketRequest, proto::CheckBucketReply> {
  static constexpr std::string_view method = "/warren.proto.Archiving/CheckBucket";
};

using Positions = google::protobuf::RepeatedPtrField<proto::GroupPosition>;
using Witnesses = google::protobuf::RepeatedPtrField<proto::ArchiveWitness>;

inline proto::GroupPosition group_position(std::uint32_t group, std::uint64_t index,
                                           std::uint64_t term) {
  proto::GroupPosition position;
  position.set_group(group);
  position.set_index(index);
  position.set_term(term);
  return position;
}

}  // namespace warren::archive
