"""The build's download of libraries, from a registry in a folder."""

import base64
import hashlib
import tarfile

import npm_packages
import pytest


def test_a_library_comes_from_the_configured_registry_and_is_verified(tmp_path, monkeypatch):
    monkeypatch.setenv("XDG_CACHE_HOME", str(tmp_path / "cache"))
    monkeypatch.setenv("npm_config_registry", tmp_path.as_uri())
    archive = tmp_path / "@scope/tiny/-/tiny-1.0.0.tgz"
    archive.parent.mkdir(parents=True)
    with tarfile.open(archive, "w:gz") as tar:
        tar.add(__file__, "package/index.js")
    digest = base64.b64encode(hashlib.sha512(archive.read_bytes()).digest()).decode()

    with pytest.raises(SystemExit, match="hash differs"):
        npm_packages.install([npm_packages.Library("@scope/tiny", "1.0.0", "sha512-other", False)])
    wanted = [npm_packages.Library("@scope/tiny", "1.0.0", f"sha512-{digest}", False)]
    npm_packages.install(wanted)
    archive.unlink()
    assert (npm_packages.install(wanted) / "@scope/tiny/index.js").exists()
