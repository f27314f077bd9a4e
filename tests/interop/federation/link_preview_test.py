"""The preview of a policy names the links that would end, and the backlogs that they delete."""

from federation import Row, Site
from warren_cluster import Cluster, wait_until


def preview(site: Site, definition: Row) -> Row:
    policy = {"pattern": "^(news|jobs)$", "priority": 5, "definition": definition}
    return dict(site.api.ask("POST", site.path("warren/policies", "new", "preview"), policy).body)


def test_the_preview_says_which_backlogs_are_deleted(cluster: Cluster, up: Site,
                                                     down: Site) -> None:
    down.set_policy("full", "^inbox$", max_length=0, overflow="reject-publish")
    down.bound_queue("inbox", "news")
    down.channel.queue_declare("jobs", durable=True)
    for name, uri in (("far", up.uri), ("alias", up.uri), ("other", down.uri)):
        down.set_upstream(name, uri)
    down.set_policy("federate", "^(news|jobs)$", federation_upstream="far")
    down.wait_for_links(2)
    up.publish("news", "key", b"1", b"2", b"3")

    elsewhere = {"federation-upstream": "other"}
    wait_until(lambda: preview(down, elsewhere)["totals"]["dropped"] == 3, what="the backlog")
    assert [(row["name"], row["deletes_backlog"]) for row in preview(down, elsewhere)["links"]] == [
        ("news", True), ("jobs", False)]
    assert preview(down, {"federation-upstream": "far"})["links"] == []
    assert preview(down, {"federation-upstream": "alias"})["totals"]["deleted_backlogs"] == 0

    down.set_upstream("far", up, paused=True)
    down.wait_for_links(2, "paused")
    totals = preview(down, {"alternate-exchange": "amq.fanout"})["totals"]
    assert (totals["accuracy"], totals["unknown_backlogs"]) == ("unknown", 1)
    text = cluster.ctl(1, "clear_policy", "-p", down.vhost, "federate", "--dry-run")
    assert "Federation links that end: 2" in text and "deleted with their messages: 1" in text

    down.set_upstream("far", up, paused=True, resource_cleanup_mode="never")
    wait_until(lambda: preview(down, elsewhere)["totals"]["deleted_backlogs"] == 0,
               what="the link's record")
