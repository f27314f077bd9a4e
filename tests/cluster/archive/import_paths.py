"""Gives a script that runs without pytest the import path of tests/pytest.ini.

A script imports this before any other module of the tests. It finds it through a symbolic link in
its own folder.
"""

import configparser
import pathlib
import sys

TESTS = pathlib.Path(__file__).resolve().parents[1]

settings = configparser.ConfigParser()
settings.read_string((TESTS / "pytest.ini").read_text(encoding="utf-8"))
sys.path += [str((TESTS / folder).resolve()) for folder in settings["pytest"]["pythonpath"].split()]
