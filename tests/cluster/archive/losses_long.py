"""The whole cluster is lost many times, with both S3 servers. --losses sets how often."""

from cluster_loss import lose_and_restore
from fleet import Fleet
from s3_proxy import S3Proxy
from s3_servers import BUCKET


def test_a_cluster_is_lost_under_load(fleet: Fleet, proxy: S3Proxy, loss: int) -> None:
    lose_and_restore(fleet, f"s3://{BUCKET}/loss-{loss}", loss)
