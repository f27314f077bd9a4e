// The handler of each request in codec/request_list.h. They run on the connection's reactor.
//
// Except for the last three, a handler is called only for a client that has entered its vhost, in a
// cluster that allows catalog::topics_level. A request starts when all earlier ones of its
// connection are answered, except that consecutive Produce requests overlap.
#pragma once

#include "broker/protocols/kafka/call.h"

namespace warren::kafka {

// Producers.
void handle(Call<struct ProduceRequest> call);
void handle(Call<struct InitProducerIdRequest> call);

// Consumers.
void handle(Call<struct FetchRequest> call);
void handle(Call<struct ListOffsetsRequest> call);
void handle(Call<struct OffsetForLeaderEpochRequest> call);
void handle(Call<struct DescribeLogDirsRequest> call);

// Topics and the cluster.
void handle(Call<struct MetadataRequest> call);
void handle(Call<struct DescribeClusterRequest> call);
void handle(Call<struct CreateTopicsRequest> call);
void handle(Call<struct DeleteTopicsRequest> call);
void handle(Call<struct CreatePartitionsRequest> call);
void handle(Call<struct DeleteRecordsRequest> call);
void handle(Call<struct DescribeConfigsRequest> call);
void handle(Call<struct AlterConfigsRequest> call);
void handle(Call<struct IncrementalAlterConfigsRequest> call);
void handle(Call<struct DescribeAclsRequest> call);

// Groups.
void handle(Call<struct FindCoordinatorRequest> call);
void handle(Call<struct JoinGroupRequest> call);
void handle(Call<struct SyncGroupRequest> call);
void handle(Call<struct HeartbeatRequest> call);
void handle(Call<struct LeaveGroupRequest> call);
void handle(Call<struct OffsetCommitRequest> call);
void handle(Call<struct OffsetFetchRequest> call);
void handle(Call<struct OffsetDeleteRequest> call);
void handle(Call<struct DescribeGroupsRequest> call);
void handle(Call<struct ListGroupsRequest> call);
void handle(Call<struct DeleteGroupsRequest> call);

// The connection itself.
void handle(Call<struct ApiVersionsRequest> call);
void handle(Call<struct SaslHandshakeRequest> call);
void handle(Call<struct SaslAuthenticateRequest> call);

}  // namespace warren::kafka
