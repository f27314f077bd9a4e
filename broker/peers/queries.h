// The unary queries that nodes send each other outside their streams: the methods of
// proto/cluster.proto.
#pragma once

#include <string_view>

#include "proto/cluster.pb.h"

namespace warren::peers {

template <typename RequestMessage, typename ReplyMessage>
struct Query {
  using Request = RequestMessage;
  using Reply = ReplyMessage;
};

struct Probe : Query<proto::ProbeRequest, proto::ProbeReply> {
  static constexpr std::string_view method = "/warren.proto.Cluster/Probe";
};
struct Found : Query<proto::FoundRequest, proto::FoundReply> {
  static constexpr std::string_view method = "/warren.proto.Cluster/Found";
};
struct Register : Query<proto::RegisterRequest, proto::RegisterReply> {
  static constexpr std::string_view method = "/warren.proto.Cluster/Register";
};
struct Lease : Query<proto::LeaseRequest, proto::LeaseReply> {
  static constexpr std::string_view method = "/warren.proto.Cluster/Lease";
};
struct Applied : Query<proto::AppliedRequest, proto::AppliedReply> {
  static constexpr std::string_view method = "/warren.proto.Cluster/Applied";
};
struct Inspect : Query<proto::InspectRequest, proto::InspectReply> {
  static constexpr std::string_view method = "/warren.proto.Cluster/Inspect";
};
struct Decided : Query<proto::DecidedRequest, proto::DecidedReply> {
  static constexpr std::string_view method = "/warren.proto.Cluster/Decided";
};
struct Leads : Query<proto::LeadsRequest, proto::LeadsReply> {
  static constexpr std::string_view method = "/warren.proto.Cluster/Leads";
};
struct AlarmNotice : Query<proto::AlarmNoticeRequest, proto::AlarmNoticeReply> {
  static constexpr std::string_view method = "/warren.proto.Cluster/AlarmNotice";
};
struct History : Query<proto::HistoryRequest, proto::HistoryReply> {
  static constexpr std::string_view method = "/warren.proto.Cluster/History";
};
struct Survey : Query<proto::SurveyRequest, proto::SurveyReply> {
  static constexpr std::string_view method = "/warren.proto.Cluster/Survey";
};
struct Sizes : Query<proto::SizesRequest, proto::SizesReply> {
  static constexpr std::string_view method = "/warren.proto.Cluster/Sizes";
};
struct MissingBytes : Query<proto::MissingBytesRequest, proto::MissingBytesReply> {
  static constexpr std::string_view method = "/warren.proto.Cluster/MissingBytes";
};
struct StoredBytes : Query<proto::StoredBytesRequest, proto::StoredBytesReply> {
  static constexpr std::string_view method = "/warren.proto.Cluster/StoredBytes";
};
struct Recover : Query<proto::RecoverRequest, proto::RecoverReply> {
  static constexpr std::string_view method = "/warren.proto.Cluster/Recover";
};
struct Deliver : Query<proto::DirectReplies, proto::DirectRepliesTaken> {
  static constexpr std::string_view method = "/warren.proto.Replies/Deliver";
};

}  // namespace warren::peers
