#!/bin/sh
# The chart's hook before an upgrade or a rollback. It removes the nodes whose pods the change would
# delete, and fails if one of them may still be a member. If no pod would be deleted it succeeds,
# even when the cluster is down, because the change may be the repair.
#
# STATEFULSET, REPLICAS: the StatefulSet, and its number of pods after the change.
# RELEASE_NAME: set if the StatefulSet of an older chart may have that name instead.
# SERVER_NAME: the name in the nodes' certificate, or unset for plain HTTP.
# TIMEOUT_SECONDS: how long the nodes may take to leave.
# WARREN_USER, WARREN_PASSWORD: an administrator. Both may be missing.
#
# After a rollback this runs in an older image, so it must use only released commands.
set -u

fail() {
    echo "Not scaling $STATEFULSET down to $REPLICAS pods: $*" >&2
    exit 1
}

host_of() { echo "$STATEFULSET-$1.$STATEFULSET-nodes"; }

resolves() { getent ahosts "$1" >/dev/null; }

# Arguments: the pod's ordinal, then those of warrenctl.
ctl() {
    host=$(host_of "$1")
    shift
    if [ -z "${SERVER_NAME:-}" ]; then
        warrenctl --node "$host:15672" "$@"
    else
        warrenctl --node "https://$host:15671" --server-name "$SERVER_NAME" "$@"
    fi
}

# Sets `asked` and `members`, or else `problem`. A node that is not ready may have a stale list.
list_members() {
    problem="there is no administrator's login in scaleDown.secretName"
    [ -n "${WARREN_USER:-}" ] || return 1
    problem="none of the remaining pods exists"
    for asked in $(seq 0 $((REPLICAS - 1))); do
        resolves "$(host_of "$asked")" || continue
        problem=$(ctl "$asked" --timeout 1 await_startup 2>&1) || continue
        members=$(ctl "$asked" --quiet --timeout 10 list_members name state 2>&1) && return
        problem=$members
        return 1
    done
    return 1
}

remove_surplus_members() {
    surplus='' unreachable='' command=forget_cluster_node
    while read -r name state; do
        ordinal=${name#"warren@$STATEFULSET-"}
        ordinal=${ordinal%".$STATEFULSET-nodes"}
        case $ordinal in '' | *[!0-9]*) continue ;; esac
        if [ "$ordinal" -ge "$REPLICAS" ]; then
            surplus="$surplus $name"
            [ "$state" = away ] || command=leave
        elif [ "$state" = away ]; then
            unreachable="$unreachable $name"
        fi
    done <<END
$members
END
    [ -n "$surplus" ] || return 0
    [ -z "$unreachable" ] || fail "start these nodes first, which must take over replicas:$unreachable"
    # shellcheck disable=SC2086 # a list of names
    ctl "$asked" --timeout "$TIMEOUT_SECONDS" $command $surplus ||
        fail "these nodes have not left the cluster:$surplus. Repeat the change to continue, or" \
            "keep them with 'warrenctl leave --cancel$surplus'"
}

# Prints the ordinals of the pods that the change would delete. A pod has no DNS record while it is
# replaced, so the search continues beyond a gap.
surplus_pods() {
    ordinal=$REPLICAS last=$((REPLICAS + 2))
    while [ "$ordinal" -le "$last" ]; do
        if resolves "$(host_of "$ordinal")"; then
            echo "$ordinal"
            last=$((ordinal + 3))
        fi
        ordinal=$((ordinal + 1))
    done
}

resolves kubernetes.default.svc ||
    fail "DNS does not answer, so the current number of pods is unknown. Allow DNS for the pods" \
        "of this Job, or set scaleDown.enabled to false"
if [ -n "${RELEASE_NAME:-}" ] && resolves "$RELEASE_NAME-nodes" && ! resolves "$STATEFULSET-nodes"; then
    echo "This change would replace the cluster $RELEASE_NAME by an empty one named $STATEFULSET." \
        "Set fullnameOverride to $RELEASE_NAME" >&2
    exit 1
fi
[ -s "${WARREN_CACERTFILE:-}" ] || unset WARREN_CACERTFILE

if list_members; then
    problem=''
    remove_surplus_members
fi

remaining=''
for ordinal in $(surplus_pods); do
    if reason=$(ctl "$ordinal" --timeout 1 await_startup 2>&1); then
        problem=${problem:-a node has joined during the change}
    else
        case $reason in *'has left the cluster'*) continue ;; esac
        [ -n "$problem" ] || continue
    fi
    remaining="$remaining warren@$(host_of "$ordinal")"
done
[ -z "$remaining" ] ||
    fail "the hook cannot remove the nodes ($problem). Correct that, or run 'kubectl exec" \
        "$STATEFULSET-0 -- warrenctl leave$remaining'. Then repeat the change"
echo "The change to $REPLICAS pods deletes no member of the cluster."
