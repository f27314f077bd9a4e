"""What fails a run of the clients, and what does not."""

import judge
import table
from run import Client

SCENARIOS = ["hello", "nack", "tx"]


def states(*lines, excused=("nack",)):
    return [(verdict.scenario, verdict.state)
            for verdict in judge.judge(SCENARIOS, {"tx"}, excused, lines)]


def test_what_is_pending_may_fail():
    assert states("ok hello", "cannot nack: it has none", "not ok tx: refused") == [
        ("hello", "ok"), ("nack", "cannot"), ("tx", "pending")]


def test_what_is_pending_and_passes_fails_the_run():
    assert states("ok hello", "ok nack", "ok tx")[-1] == ("tx", "failed")


def test_silence_is_failure():
    assert states("ok hello", "want kill", "chatter") == [
        ("hello", "ok"), ("nack", "failed"), ("tx", "failed")]


def test_a_scenario_that_the_table_lacks_fails_the_run():
    assert states("ok hello", "ok nack", "not ok tx: refused", "ok unheard-of") == [
        ("unheard-of", "failed"), ("hello", "ok"), ("nack", "ok"), ("tx", "pending")]


def test_a_reason_has_to_be_given():
    assert ("nack", "failed") in states("ok hello", "cannot nack", "not ok tx: refused")


def test_no_program_excuses_itself():
    lines = "ok hello", "cannot nack: it has none", "not ok tx: refused"
    assert ("nack", "cannot") in states(*lines)
    assert ("nack", "failed") in states(*lines, excused=())


def test_nothing_is_said_twice():
    assert ("hello", "failed") in states("not ok hello: why", "ok hello", "ok nack",
                                         "not ok tx: refused")


def test_tables_and_pending_are_read():
    text = "# T\n## amqp\n| Scenario | What |\n| --- | --- |\n| a-b | c |\n## t\n"
    assert judge.tables(text) == {"amqp": ["a-b"], "t": []}
    assert judge.pending("# why\ntx\n") == {"tx"}


def test_what_is_pending_is_in_a_table():
    assert judge.pending() <= {name for rows in judge.tables().values() for name in rows}


def test_a_row_of_the_page_is_what_was_found():
    verdicts = [judge.Verdict("hello", "ok"), judge.Verdict("tx", "cannot", "transactions")]
    client = Client("hare", "C", "amqp", "", version="1.2", verdicts=verdicts)
    page = f"# Clients\n\n{table.markdown([client])}\n"
    assert "| hare | C | 1.2 | 1 of 1 | tx: transactions |\n" in page
    assert table.outdated([client], page) == []
    for old, new in (("1 of 1", "2 of 2"), ("1.2", "1.1"), ("tx: ", "nack: "), ("hare", "pika")):
        assert table.outdated([client], page.replace(old, new)) == [client], new


def test_a_page_is_not_held_to_what_the_distribution_decides():
    client = Client("hare", "C", "amqp", "", pinned=False, version="1.2",
                    verdicts=[judge.Verdict("hello", "ok")])
    page = table.markdown([client]).replace("1.2", "1.1")
    assert table.outdated([client], page) == []
    skipped = Client("pika", "Python", "amqp", "", skipped="no network")
    assert table.outdated([skipped], page) == []
