"""The spellings that certificate_login_test.py expects are those of a real RabbitMQ 4.2."""

from pathlib import Path
from urllib.parse import quote

from certificates import Authority
from logins import OWN_PORT, external, tls_settings
from management import Management
from rabbitmq42 import RabbitMQ
from subjects import SPELLINGS, issue_for
from warren_cluster import HTTP_OFFSET


def test_rabbitmq_logs_each_subject_in_under_the_expected_name(tmp_path: Path) -> None:
    authority = Authority(tmp_path)
    config = "".join(f"{key} = {value}\n" for key, value in tls_settings(authority).items())
    with RabbitMQ(OWN_PORT, ["rabbitmq_auth_mechanism_ssl"], config):
        api = Management(OWN_PORT + HTTP_OFFSET)
        for name, _, spelling in SPELLINGS:
            user = quote(spelling, safe="")
            api.do("PUT", f"users/{user}", {"password_hash": "", "tags": ""})
            api.do("PUT", f"permissions/%2F/{user}", {"configure": "", "write": "", "read": ""})
            external(authority.client_context(issue_for(authority, name))).close()
            api.do("DELETE", f"users/{user}")
