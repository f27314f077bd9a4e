#!/bin/sh
# Starts the node of a release that has restore.url. No pod of such a release bootstraps a cluster:
# the first one restores the archive, and the others join it. The arguments are the node's.
#
# POD_NAME, FIRST_POD: this pod, and the one that restores.
# RESTORE_URL, RESTORE_UNTIL: the archive, and a time or nothing.
# OTHER_NODES: the cluster ports of the other pods that would bootstrap a cluster, as HOST:PORT.
# DATA_DIR: the node's volume.
set -u
trap 'exit 143' TERM

[ "$POD_NAME" = "$FIRST_POD" ] || exec docker-entrypoint.sh "$@"

# A node that has lost its volume joins the restored cluster, but only if it can ask a member. While
# they are down, it would restore a second cluster. A store's version is above 1 once it belongs to
# a cluster. The file `restored` proves nothing, because it can exist without such a store.
read -r _ version _ 2>/dev/null <"$DATA_DIR/store/warren-store" || version=0
if [ "$version" -le 1 ]; then
    for node in $OTHER_NODES; do
        until nc -z -w 5 "${node%:*}" "${node##*:}" 2>/dev/null; do
            echo "Waiting for $node, which may already have the restored cluster"
            sleep 2
        done
    done
fi
exec docker-entrypoint.sh "$@" --restore-archive "$RESTORE_URL" \
    ${RESTORE_UNTIL:+--until "$RESTORE_UNTIL"}
