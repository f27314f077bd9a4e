"""Runs the commands of the manual's task pages on real nodes, and checks their output.

To cover another page, write its steps (see steps.py), and add the page to a sequence.
"""

import concurrent.futures
import shutil

import archive_pages
import backup_page
import federation_page
import migrate_pages
import monitor_pages
import operate_pages
import production_pages
import pytest
import python_examples_test
import three_nodes_page
from console_blocks import matches
from machines import TESTS, Machines
from packages import need
from steps import DOCS, Run, Skip, check, paired

PAGES = migrate_pages.PAGES | production_pages.PAGES | monitor_pages.PAGES | operate_pages.PAGES
PAGES |= backup_page.PAGES | three_nodes_page.PAGES | federation_page.PAGES | archive_pages.PAGES

# The pages of a sequence share their machines: each begins where the previous one ended. The
# longest sequences come first.
SEQUENCES = {
    "migrate": [*migrate_pages.PAGES],
    "set-up-and-monitor": [page for page in (*production_pages.PAGES, *monitor_pages.PAGES)
                           if page != "production/network.md"],
    "archive": [*archive_pages.PAGES],
    "network": ["production/network.md"],
    "backup": [*backup_page.PAGES],
    "three-nodes": [*three_nodes_page.PAGES],
    "federation": [*federation_page.PAGES],
    "add-and-remove": ["operate/add-node.md", "operate/remove-node.md"],
    **{name: [f"operate/{name}.md"] for name in (
        "replace-node", "maintenance", "upgrade", "quorum-loss", "damaged-store", "command-line")},
}

# The other pages with commands, and the suites in tests/ that cover them.
COVERED_ELSEWHERE = {
    **dict.fromkeys(python_examples_test.ONE_NODE_PAGES, ["manual/python_examples_test.py"]),
    "start/getting-started.md": ["manual/python_examples_test.py"],
    "start/other-languages.md": ["manual/other_languages_test.py"],
    "develop/clients.md": ["manual/other_languages_test.py"],
    "migrate/kafka.md": ["interop/kafka/kafka_move_test.py",
                         "interop/kafka/kafka_move_source_test.py"],
    "develop/kafka.md": ["interop/kafka/kafka_connection_test.py"],
    "develop/kafka-transactions.md": ["interop/kafka/kafka_connection_test.py"],
    "develop/mqtt.md": ["interop/mqtt/mqtt_connection_test.py"],
    "develop/stomp.md": ["interop/stomp/stomp_connection_test.py"],
    "develop/stream-protocol.md": ["interop/stream_protocol/rstream_test.py"],
    "production/authentication.md": ["interop/auth/certificate_login_test.py"],
    "production/ldap.md": ["interop/auth/ldap_test.py"],
    "production/oauth2.md": ["interop/auth/oauth2_test.py"],
    "production/tls.md": ["interop/tls/manual_page_test.py"],
    "production/cluster-tls.md": ["cluster/tls/create_certificates_test.py"],
    "operate/rebalance.md": ["cluster/members/rebalance_test.py"],
    "operate/failover-test.md": ["manual/failover_page_long.py"],
    "install/packages.md": ["manual/install_pages_long.py"],
    "install/containers.md": ["manual/install_pages_long.py"],
    "install/source.md": ["manual/install_pages_long.py"],
    "install/helm.md": ["manual/helm_page_long.py"],
    "operate/helm.md": ["manual/helm_page_long.py"],
    "operate/archive-helm.md": ["cluster/containers/archive_containers_long.py"],
    "install/kubernetes.md": ["manual/kubernetes_pages_long.py"],
    "install/operators.md": ["manual/operators_page_long.py"],
}


def follow(sequence, folder):
    hosts = Machines(folder)
    try:
        for page in SEQUENCES[sequence]:
            for step, command in paired(page, PAGES[page]):
                if isinstance(step, Run):
                    check(hosts, step, command, page)
                elif callable(step):
                    step(hosts)
    except Exception as failure:
        failure.add_note(f"while following {page}\n{hosts.logs()}")
        raise
    finally:
        hosts.close()
        shutil.rmtree(folder)


@pytest.fixture(scope="module")
def runs(request, tmp_path_factory):
    """Follows the selected sequences, two at a time, because they mostly wait."""
    need({"curl": "curl", "promtool": "prometheus"})
    names = [item.callspec.params["sequence"] for item in request.session.items
             if item.module is request.module and "runs" in item.fixturenames]
    pool = concurrent.futures.ThreadPoolExecutor(2)
    yield {name: pool.submit(follow, name, tmp_path_factory.mktemp("hosts")) for name in names}
    pool.shutdown(cancel_futures=True)


def test_every_page_with_commands_is_run_or_names_its_suite():
    with_commands = [str(page.relative_to(DOCS)) for page in DOCS.rglob("*.md")
                     if "```console" in page.read_text()]
    run_here = [page for pages in SEQUENCES.values() for page in pages]
    assert set(with_commands) == {*run_here, *COVERED_ELSEWHERE}
    for page, suites in COVERED_ELSEWHERE.items():
        assert suites and all((TESTS / suite).exists() for suite in suites), page


@pytest.mark.parametrize("page", PAGES)
def test_every_command_is_run_or_skipped_with_a_reason(page):
    assert all(step.reason for step, _ in paired(page, PAGES[page]) if isinstance(step, Skip))


@pytest.mark.parametrize("sequence", SEQUENCES)
def test_the_commands_do_what_the_pages_show(sequence, runs):
    runs[sequence].result()


@pytest.mark.parametrize(("shown", "output", "expected"), [
    (["a  b"], "a\tb\n\n", True),
    (["Listing ...", "a"], "Other words\na\n", False),
    (["Listing ..."], "Listing ...\na\n", False),
    (["{a,...,d}"], "{a,b,c,d}\n", True),
    (["a", "...", "d"], "a\nb\nc\nd\n", True),
    (["...", "a"], "a\nb\n", False),
    (["a", "c"], "a\nb\nc\n", False),
    ([], "a\n", False),
])
def test_only_dots_stand_for_omitted_text(shown, output, expected):
    assert matches(shown, output) == expected
