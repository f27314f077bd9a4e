// The questions that nodes ask each other beside their streams: the methods of proto/cluster.proto.
#pragma once

#include <string_view>

#include "proto/cluster.pb.h"

namespace warren::peers {

template <typename RequestMessage, typename ReplyMessage>
struct Question {
  using Request = RequestMessage;
  using Reply = ReplyMessage;
};

struct Probe : Question<proto::ProbeRequest, proto::ProbeReply> {
  static constexpr std::string_view method = "/warren.proto.Cluster/Probe";
};
struct Found : Question<proto::FoundRequest, proto::FoundReply> {
  static constexpr std::string_view method = "/warren.proto.Cluster/Found";
};
struct Register : Question<proto::RegisterRequest, proto::RegisterReply> {
  static constexpr std::string_view method = "/warren.proto.Cluster/Register";
};
struct Lease : Question<proto::LeaseRequest, proto::LeaseReply> {
  static constexpr std::string_view method = "/warren.proto.Cluster/Lease";
};
struct Applied : Question<proto::AppliedRequest, proto::AppliedReply> {
  static constexpr std::string_view method = "/warren.proto.Cluster/Applied";
};
struct Inspect : Question<proto::InspectRequest, proto::InspectReply> {
  static constexpr std::string_view method = "/warren.proto.Cluster/Inspect";
};
struct Decided : Question<proto::DecidedRequest, proto::DecidedReply> {
  static constexpr std::string_view method = "/warren.proto.Cluster/Decided";
};
struct Leads : Question<proto::LeadsRequest, proto::LeadsReply> {
  static constexpr std::string_view method = "/warren.proto.Cluster/Leads";
};
struct Survey : Question<proto::SurveyRequest, proto::SurveyReply> {
  static constexpr std::string_view method = "/warren.proto.Cluster/Survey";
};
struct Recover : Question<proto::RecoverRequest, proto::RecoverReply> {
  static constexpr std::string_view method = "/warren.proto.Cluster/Recover";
};
struct Deliver : Question<proto::DirectReplies, proto::DirectRepliesTaken> {
  static constexpr std::string_view method = "/warren.proto.Replies/Deliver";
};

}  // namespace warren::peers
