"""The table of docs/develop/clients.md: which client passed how much."""

import pathlib

PAGE = pathlib.Path(__file__).resolve().parents[3] / "docs" / "develop" / "clients.md"
HEAD = ("| Client | Language | Version | Passed | Missing in the client |",
        "| --- | --- | --- | --- | --- |")


def cells(row):
    return [cell.strip() for cell in row.strip("|").split("|")]


def row(client):
    if client.skipped:
        return (f"| {client.client} | {client.language} | – | skipped: "
                f"{client.skipped.splitlines()[0]} | |")
    cannot = client.verdicts_of("cannot")
    played = len(client.verdicts) - len(cannot)
    return (f"| {client.client} | {client.language} | {client.version} "
            f"| {len(client.verdicts_of('ok'))} of {played} "
            f"| {'; '.join(f'{verdict.scenario}: {verdict.why}' for verdict in cannot) or '–'} |")


def markdown(clients):
    return "\n".join([*HEAD, *map(row, clients)])


def outdated(clients, page):
    """The clients that were played and of which the page says something else. A version counts only
    where this repository decides it."""
    listed = {cells(line)[0]: cells(line) for line in page.splitlines() if line.startswith("| ")}
    found = []
    for client in clients:
        says, now = listed.get(client.client, []), cells(row(client))
        if not client.pinned:
            says, now = says[:2] + says[3:], now[:2] + now[3:]
        if client.verdicts and says != now:
            found.append(client)
    return found
