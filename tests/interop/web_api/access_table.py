"""Who may use each route of the HTTP API. A route that is not listed is for administrators only.

The rules are those of RabbitMQ 4.2. docs/production/access-control.md has the differences.
"""

import dataclasses

TAGS = frozenset({"management", "policymaker", "monitoring"})
MONITORS, POLICYMAKERS = frozenset({"monitoring"}), frozenset({"policymaker"})
NOBODY: frozenset[str] = frozenset()


@dataclasses.dataclass(frozen=True)
class Rule:
    """The tags that are let in, with and without permissions in the path's vhost."""

    with_permissions: frozenset[str]
    without_permissions: frozenset[str]


ADMINISTRATORS = Rule(NOBODY, NOBODY)

WITHOUT_LOGIN = """
    GET auth version warren/ready health/checks/reached-target-cluster-size
    POST session warren/oauth-token
    DELETE session"""

LISTS = {
    Rule(TAGS, TAGS): """
    GET overview whoami session extensions cluster-name vhosts vhosts/:name vhost-limits
    GET user-limits user-limits/:user feature-flags feature-flags/:name
    GET deprecated-features deprecated-features/used
    GET queues queues/detailed users/:creator/queues exchanges bindings policies operator-policies
    GET connections connections/:name connections/username/:user connections/:name/sessions
    GET connections/:connection/channels channels channels/:name consumers consumers/:vhost
    GET federation-links stream/connections stream/publishers stream/consumers
    GET stream/connections/:vhost/:name stream/connections/:vhost/:name/publishers
    GET stream/connections/:vhost/:name/consumers
    DELETE stream/connections/:vhost/:name
    GET warren/mqtt-sessions warren/storage-limits warren/usage/vhosts warren/usage/users
    GET warren/kafka warren/kafka/topics warren/kafka/groups warren/kafka/transactions
    GET warren/search warren/updates warren/problems healthchecks/node healthchecks/node/:name
    GET health/checks/alarms health/checks/local-alarms health/checks/virtual-hosts
    GET health/checks/ready-to-serve-clients health/checks/is-in-service
    GET health/checks/node-is-mirror-sync-critical health/checks/node-is-quorum-critical
    GET health/checks/certificate-expiration/:within/:unit health/checks/port-listener/:port
    GET health/checks/protocol-listener/:protocol health/checks/below-node-connection-limit
    GET health/checks/metadata-store/initialized health/checks/metadata-store/initialized/with-data
    GET health/checks/quorum-queues-without-elected-leaders/all-vhosts
    GET health/checks/quorum-queues-without-elected-leaders/all-vhosts/pattern/:pattern
    GET health/checks/quorum-queues-without-elected-leaders/vhost/:vhost
    GET health/checks/quorum-queues-without-elected-leaders/vhost/:vhost/pattern/:pattern""",

    Rule(MONITORS, MONITORS): """
    GET nodes nodes/:name nodes/:name/memory nodes/:name/memory/relative shovels shovels/:vhost
    GET federation-links/state/down federation-links/:vhost/state/down
    GET auth/attempts/:node auth/attempts/:node/source
    GET warren/status warren/node warren/members warren/groups warren/elections
    GET warren/copies warren/message-sizes warren/archive""",

    Rule(POLICYMAKERS, POLICYMAKERS): """
    GET parameters parameters/:component global-parameters global-parameters/:name
    PUT global-parameters/:name
    DELETE global-parameters/:name""",

    Rule(TAGS, MONITORS): """
    GET vhost-limits/:vhost federation-links/:vhost stream/connections/:vhost
    GET warren/storage-limits/:vhost
    GET stream/publishers/:vhost stream/publishers/:vhost/:stream stream/consumers/:vhost""",

    Rule(TAGS, NOBODY): """
    GET vhosts/:vhost/connections vhosts/:vhost/channels aliveness-test/:vhost
    GET policies/:vhost policies/:vhost/:name operator-policies/:vhost
    GET operator-policies/:vhost/:name
    GET queues/:vhost queues/:vhost/:name queues/quorum/:vhost/:name/status
    GET queues/:vhost/:queue/bindings queues/:vhost/:queue/messages queues/:vhost/:queue/offsets
    GET queues/:vhost/:queue/publishers stream/:vhost/:queue/tracking warren/streams/:vhost/groups
    GET warren/streams/:vhost/:queue/groups warren/streams/:vhost/:queue/groups/:name
    GET warren/streams/:vhost/:queue/writers warren/streams/:vhost/:queue/replicas
    PUT queues/:vhost/:name/pause
    DELETE queues/:vhost/:name/pause
    PUT queues/:vhost/:name queues/:vhost/:queue/offsets exchanges/:vhost/:name
    DELETE queues/:vhost/:name queues/:vhost/:name/contents exchanges/:vhost/:name
    GET exchanges/:vhost exchanges/:vhost/:name exchanges/:vhost/:exchange/bindings/:end
    POST queues/:vhost/:queue/get exchanges/:vhost/:exchange/publish
    GET bindings/:vhost bindings/:vhost/e/:from/:kind/:to bindings/:vhost/e/:from/:kind/:to/:key
    POST bindings/:vhost/e/:from/:kind/:to
    DELETE bindings/:vhost/e/:from/:kind/:to/:key
    GET warren/mqtt-sessions/:vhost warren/mqtt-sessions/:vhost/:client
    GET warren/mqtt-sessions/:vhost/:client/subscriptions warren/retained/:vhost
    DELETE warren/mqtt-sessions/:vhost/:client warren/mqtt-sessions/:vhost/:client/connection
    DELETE warren/retained/:vhost
    GET warren/kafka/topics/:vhost warren/kafka/topics/:vhost/:topic
    GET warren/kafka/topics/:vhost/:topic/partitions warren/kafka/streams/:vhost/:queue
    GET warren/kafka/topics/:vhost/:topic/settings warren/kafka/topics/:vhost/:topic/access
    GET warren/kafka/topics/:vhost/:topic/values/:partition/:offset
    POST warren/kafka/topics/:vhost/:topic/search warren/kafka/topics/:vhost/:topic/records
    PUT warren/kafka/topics/:vhost/:topic
    POST warren/kafka/topics/:vhost/:topic/settings warren/kafka/topics/:vhost/:topic/partitions
    POST warren/kafka/topics/:vhost/:topic/trim
    DELETE warren/kafka/topics/:vhost/:topic
    GET warren/kafka/groups/:vhost warren/kafka/groups/:vhost/:group
    GET warren/kafka/groups/:vhost/:group/members warren/kafka/groups/:vhost/:group/offsets
    POST warren/kafka/groups/:vhost/:group/reset
    DELETE warren/kafka/groups/:vhost/:group
    GET warren/kafka/transactions/:vhost
    POST warren/kafka/transactions/:vhost/:name/abort
    GET warren/access/:vhost/:kind/:name
    POST warren/queues/:vhost/:queue/move warren/queues/:vhost/:queue/redrive
    GET warren/queues/:vhost/:queue/search warren/queues/:vhost/:queue/delayed
    POST warren/queues/:vhost/:queue/messages/delete
    POST warren/queues/:vhost/:queue/delayed/cancel warren/queues/:vhost/:queue/delayed/deliver
    POST warren/exchanges/:vhost/:exchange/route""",

    Rule(POLICYMAKERS, NOBODY): """
    GET parameters/:component/:vhost parameters/:component/:vhost/:name shovels/vhost/:vhost/:name
    PUT parameters/:component/:vhost/:name policies/:vhost/:name
    DELETE parameters/:component/:vhost/:name policies/:vhost/:name shovels/vhost/:vhost/:name
    POST warren/policies/:vhost/:name/preview warren/policies/:vhost/:name/preview-deletion
    DELETE shovels/vhost/:vhost/:name/restart federation-links/vhost/:vhost/:id/:node/restart
    PUT warren/federation-upstreams/:vhost/:name/pause
    DELETE warren/federation-upstreams/:vhost/:name/pause"""}


def routes_in(text: str) -> set[tuple[str, str]]:
    lines = [line.split() for line in text.strip().splitlines()]
    return {(method, path) for method, *paths in lines for path in paths}


RULES = {route: rule for rule, text in LISTS.items() for route in routes_in(text)}
