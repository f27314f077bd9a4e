title: Cluster
description: The health of the cluster, its nodes and its Raft groups.
routes:
  GET warren/ready:
    summary: Check whether this node can serve clients
    returns:
      fields:
        status: ok|failed
    responses:
      503:
        description: The node cannot serve clients.
        fields:
          status?: ok|failed
          reason: string. Why it cannot.
          error?: string. Present instead of `status` if the request itself was refused.
  GET warren/problems:
    summary: List what is wrong now
    description: >
      These are the findings of `warrenctl diagnose`. Causes come before their symptoms. A user
      without the tag `monitoring` sees only outages and its own virtual hosts.
    lists: Problem
  GET warren/security-check:
    summary: List the insecure settings of all nodes
    returns: list of SecurityFinding
  GET warren/search:
    summary: Find objects of all kinds by name
    query:
      q: string. The text, of 1 to 255 bytes, that a name must contain in any case.
      limit?: integer from 1 to 50. The most results of each kind, by default 5.
    returns:
      fields:
        results: list of SearchResult. Exact matches come first, and then prefixes.
        truncated: boolean. Whether some kind has more matches.
        incomplete?: boolean. Present if some MQTT sessions, groups or transactions are missing.
  GET warren/access/:vhost/:kind/:name:
    summary: Show what the user may do with an object
    path:
      kind: queue|exchange|kafka-group. The kind of object. It need not exist.
    returns: Rights
  GET warren/members:
    summary: List the members of the cluster
    lists: Member
  POST warren/members/drain:
    summary: Put a node into maintenance
    description: The node hands over its leaderships and closes its clients' connections.
    body: &node
      fields:
        node?: string. By default, the node that responds.
    responses:
      204: The node is drained.
  POST warren/members/revive:
    summary: End the maintenance of a node
    body: *node
    responses:
      204: The node is revived.
  GET warren/groups:
    summary: List the Raft groups
    lists: RaftGroup
  GET warren/elections:
    summary: List the last ten elections of each Raft group
    lists: Election
  POST warren/copies/:what:
    summary: Change the leader or the replicas of Raft groups
    description: >
      The body selects one group, the group of one queue, or the groups of the queues that match
      the patterns. Otherwise the change applies to all groups of queues.
    path:
      what: lead|add|delete|rebalance. Makes `node` the leader, adds or deletes its replica, or
        spreads the leaders over all nodes.
    body:
      fields:
        node?: string. Required, except for `rebalance`.
        group?: integer from 1
        vhost?: string
        queue?: string. A durable queue in `vhost`.
        vhost_pattern?: string. A regular expression.
        queue_pattern?: string. A regular expression.
        strategy?: all|even. `even` selects only groups with an even number of replicas.
    returns:
      fields:
        groups: list of integer. The selected groups.
  GET warren/rebalance:
    summary: Plan a rebalance
    query: &rebalance
      move_queues?: boolean. Also moves queues to other groups, and not only leaders.
      vhost_pattern?: string. A regular expression that selects virtual hosts.
      queue_pattern?: string. A regular expression that selects queues.
    returns: RebalancePlan
  POST warren/rebalance:
    summary: Start a rebalance
    description: It starts the steps, and returns the plan without waiting for them.
    body:
      additionalProperties: false
      fields: *rebalance
    returns: RebalancePlan
  POST warren/missed-closings:
    summary: Make unreachable nodes close connections when they are back
    description: >
      The nodes close all connections of a user or of a virtual host as soon as they have caught
      up. Every user may also request this for its own connections.
    body:
      fields:
        nodes: list of string
        user?: string. Give either this or `vhost`.
        vhost?: string
        reason?: string. The text that the clients get.
    responses:
      204: The request is recorded.
  GET warren/message-sizes:
    summary: Count the received messages by size
    lists: MessageSizeClass
  GET warren/storage-limits:
    summary: List the stored bytes of the virtual hosts that have a limit
    lists: StorageLimit
  GET warren/storage-limits/:vhost:
    summary: Show the stored bytes of a virtual host that has a limit
    lists: StorageLimit
  GET warren/usage/vhosts:
    summary: List what each virtual host uses, the busiest first
    lists: Usage
  GET warren/usage/users:
    summary: List what each user uses, the busiest first
    lists: Usage
  PUT warren/event-exchange:
    summary: Enable the event exchange
    responses:
      201: The exchange was created.
      204: It was enabled already.
  DELETE warren/event-exchange:
    summary: Disable the event exchange
    responses:
      204: It is disabled.
      400: The node's settings enable it.
  GET warren/node/events:
    summary: Read this node's events
    description: These are the events of `warrenctl consume_event_stream`.
    query:
      from?: integer from 0. The `next` of the previous response.
    returns:
      fields:
        events: list of Event
        next: integer
        gap: boolean. Whether events since `from` are missing.
  GET warren/updates:
    summary: Watch the responses of several routes
    description: >
      Each query parameter has an ID of up to 32 letters, digits and underscores as its name, and a
      path below `/api/` as its value. A stream watches up to 16 paths.
    responses:
      200:
        description: The server-sent events `update`, `liveness`, `ping` and `end`.
        media: text/event-stream
      503: The node serves 100 streams already, or 32 for this user.
  PUT warren/federation-upstreams/:vhost/:name/pause:
    summary: Pause the links of a federation upstream
    responses: &stored
      201: The change is stored.
      204: The change is stored.
  DELETE warren/federation-upstreams/:vhost/:name/pause:
    summary: Resume the links of a federation upstream
    description: Only an administrator can resume one with a client certificate or without a host.
    responses: *stored

schemas:
  Problem:
    fields:
      severity: critical|warning
      kind: string. The name of the finding, such as `node_down`.
      summary: string
      action: string. What to do.
      help: string. The URL of the explanation, relative to the web UI.
      node?: string
      vhost?: string
      queue?: string
      kafka_group?: string
      kafka_transaction?: string. Its transactional ID.
      shovel?: string
  SecurityFinding:
    fields:
      check: string. The name of the check. A node that did not answer has `not_checked`.
      problem: string
      remedy: string
      nodes: list of string
  SearchResult:
    fields:
      kind: "queue|stream|exchange|policy|operator_policy|vhost|vhost_limit|user_limit|node|shovel|\
        user|connection|channel|consumer|mqtt_session|feature_flag|kafka_topic|kafka_group|\
        kafka_transaction"
      name: string
      vhost?: string
      detail?: string. A client's name for its connection, a consumer's queue, or a session's state.
  Member:
    fields:
      name: string
      id: integer
      as_of: integer. The index of the catalog's entry that last changed the cluster's layout.
      state: running|down|away|drained|leaving. `down` means that the responding node cannot reach
        it, and `away` that the cluster has recorded its absence.
      leaving: boolean
      address: string. The address of its cluster port.
      zone: string. Empty if it has none.
      voter: boolean. Whether it votes in the catalog's group.
      copies: integer. The Raft groups that have a replica on it.
      moving: integer. Its groups whose replicas are still being changed.
      remaining_bytes: integer or null. An estimate of the data that its replicas still lack. Null
        if it or a leader does not answer, and below feature level 6.
      remaining_seconds: integer or null. An estimate of the time until it has that data. Also null
        while it does not gain on the leaders.
      catch_up_rate: integer or null. The bytes per second at which it receives replicas while
        clients are active. The global parameter `warren_catch_up_rate` sets it.
  RaftGroup:
    fields:
      group: integer
      kind: catalog|queues
      leader: string. Empty if it has none.
      members: list of RaftMember
      term: integer
      first_entry: integer. The first index in the log.
      last_entry: integer. The last index in the log.
      commit: integer. The last committed index.
      applied: integer. The last applied index.
      snapshot: integer. The index of the last snapshot.
      lag: integer. The entries that its slowest online member lacks.
      queues: integer
      messages: integer
      log_bytes: integer
  RaftMember:
    fields:
      node: string
      voter: boolean
      online: boolean
      match: integer. The last index that the member is known to have.
  Election:
    fields:
      group: integer
      term: integer
      leader: string. Empty if that node has left the cluster.
      time: integer. In Unix milliseconds.
  RebalancePlan:
    fields:
      nodes: list of NodeBalance
      leaders: list of LeaderStep
      queues: list of QueueStep
      groups: list of integer. The selected Raft groups.
      queue_moves_would_help: boolean. Whether further queues would have to move.
  NodeBalance:
    fields:
      name: string
      available: boolean. Whether it can lead groups.
      before: NodeLoad
      after: NodeLoad
  NodeLoad:
    description: The load of the queues that a node leads.
    fields:
      rate: number. Messages per second.
      busy_queues: integer
      idle_queues: integer
  LeaderStep:
    fields:
      group: integer
      from: string
      to: string
  QueueStep:
    fields:
      vhost: string
      name: string
      group: integer
      target_group: integer
      target_leader: string
      error?: string. Why the move was refused. The other queues still move.
  MessageSizeClass:
    fields:
      up_to: integer or null. The largest body of the class in bytes. The last class has null.
      count: integer
  Usage:
    fields:
      name: string. The virtual host or the user.
      publish_rate: number. Messages and records per second.
      publish_byte_rate: number
      deliver_rate: number
      memory_bytes: integer. An estimate, summed over the nodes.
      connections: integer
      channels: integer
      stored_bytes?: integer. Only of a virtual host.
      queues?: integer. Only of a virtual host.
      limits: object. The value of each limit that is set, by its name.
      complete: boolean. False if a node, or the leader of one of the queues, did not answer.
  StorageLimit:
    fields:
      vhost: string
      stored_bytes: integer
      max_stored_bytes: integer
      full: boolean. Whether publishes are refused.
  Event:
    description: The further fields depend on the event, as the headers in the event exchange do.
    additionalProperties: true
    fields:
      event: string. Its name, such as `queue.created`.
      node: string
      timestamp_in_ms: integer
