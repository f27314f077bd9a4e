"""includes.py notices a missing include, in the files that a landing has changed."""

import includes
import project_files


def test_a_source_fails_once_its_header_stops_declaring_what_it_uses(tmp_path, monkeypatch):
    monkeypatch.setenv("XDG_CACHE_HOME", str(tmp_path))
    source, header = tmp_path / "writer.cpp", tmp_path / "writer.h"
    source.write_text('#include "writer.h"\nint write() { return path_of(); }\n')
    header.write_text("int path_of();\n")
    assert includes.errors_of(source, ()) == ""
    header.write_text("")
    for _ in range(2):
        assert "undeclared identifier 'path_of'" in includes.errors_of(source, ())


def test_recent_commits_are_counted_back_from_the_last_one(tmp_path, monkeypatch):
    project_files.git(tmp_path, "init")
    for name, hour in (("first", 0), ("old", 1), ("recent", 10), ("last", 15)):
        (tmp_path / name).touch()
        monkeypatch.setenv("GIT_COMMITTER_DATE", f"{1_700_000_000 + 3600 * hour} +0000")
        project_files.git(tmp_path, "add", name)
        project_files.git(tmp_path, "-c", "user.name=test", "-c", "user.email=test@example.org",
                          "commit", "-m", name)
    assert project_files.recently_committed(tmp_path, 6) == {"recent", "last"}
    assert project_files.recently_committed(tmp_path, 24) == {"old", "recent", "last"}
