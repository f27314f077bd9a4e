title: The continuous archive
description: Times are in milliseconds since 1970. A request with an unknown field is refused.
routes:
  GET warren/archive:
    summary: Show the state of the cluster's archive
    returns: Archive
  PUT warren/archive:
    summary: Start the archive, or change its options
    description: >
      It fails unless every reachable node can use the bucket. With the URL of the present archive,
      an absent option keeps its value, and a halted archive starts again.
    body:
      fields:
        url: string. Either `s3://bucket/prefix`, or `file:/path` for a folder that all nodes share.
        keep_ms?: integer from 10000. How far back a restore can go, by default 7 days.
        interval_ms?: integer from 100 to 60000. The time between two moments, by default 1000.
    responses:
      204: The archive has started.
  DELETE warren/archive:
    summary: Stop the archive
    responses:
      204: The archive has stopped. Its objects stay in the bucket.
      400: The archive has stopped, but may lack the latest changes.
      404: The cluster has no archive.
  POST warren/archive/verification:
    summary: Start to check every object that a restore needs
    description: The node that responds does the work, so ask the same node for the result.
    body:
      fields:
        url?: string. By default, that of the cluster's archive.
        until_ms?: integer from 0. The last moment at or before it is checked, by default the newest.
    responses:
      202:
        description: The verification has started.
        schema: ArchiveVerification
      409: This node is already verifying an archive.
  GET warren/archive/verification:
    summary: Show this node's latest verification
    returns: ArchiveVerification
    responses:
      404: There has been none since the node started.
  DELETE warren/archive/verification:
    summary: Cancel this node's verification
    responses:
      204: The verification ends soon, in the state `failed`.
      404: None is running.
  DELETE warren/archive/paused-links:
    summary: Resume the shovels and federation links of a cluster that was restored from an archive
    responses:
      204: They are resumed.
      404: No restore has paused them.
schemas:
  Archive:
    fields:
      state: off|starting|current|behind|halted. While it is `starting`, it copies the existing data.
        A `halted` archive must be started again.
      url: string or null
      keep_ms: integer
      interval_ms: integer
      oldest_ms: integer or null. The oldest moment that can be restored.
      newest_ms: integer or null. The newest one.
      lag_ms: integer. For how long the cluster has had changes that cannot be restored.
      problem: string or null. The present failure, with advice.
      gaps: list of ArchiveGap. The newest 32 within the retention, oldest first.
      written_bytes: integer. By all nodes, since the archive was started.
      written_objects: integer
      copying_groups: integer. The Raft groups whose existing data is still being copied.
      links_paused: boolean. Whether a restore has paused the shovels and federation links.
      restored_ms: integer or null. While they are paused, the moment that was restored.
  ArchiveGap:
    description: Both ends can be restored, but no time between them.
    fields:
      from_ms: integer
      to_ms: integer
  ArchiveVerification:
    fields:
      id: string. It differs for each verification.
      state: running|passed|failed
      url: string
      error: string or null. Why it has failed.
      moment_ms: integer or null. The moment that is checked, once it is found.
      cluster_name: string or null. The name of the archived cluster.
      gaps: list of ArchiveGap. The latest ones before that moment.
      bytes: integer. How much has been checked.
      total_bytes: integer
      objects: integer
      total_objects: integer
