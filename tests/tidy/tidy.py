"""Checks the tree against its conventions, which are held here (and in include_table.txt) as data.

    python3 tests/tidy/tidy.py [ROOT] [--rule NAME] [--format]

Prints one problem a line as path:line: text, and exits 1 when there is any. --format checks the
layout by clang-format-22 instead. tidy_test.py plants violations and sees them caught.
"""

import argparse
import collections
import configparser
import functools
import os
import pathlib
import re
import shutil
import subprocess
import sys
from collections.abc import Iterator

import class_sizes
import project_files

Problem = tuple[str, int, str]  # path, line, text

# An alarm, not a goal: a class cut over several files to please a count is worse than a long one.
MAX_FILE_LINES = 1000
MAX_FUNCTION_LINES = 70
MAX_COLUMNS = 100

PLUGINS = "broker/config/plugins"
CODE_FOLDERS = ("raft", "storage", "broker")
CORE = ("raft", "broker/base", "broker/amqp_codec", "broker/routing", "broker/queue",
        "broker/session", "broker/selector", "broker/catalog", "broker/amqp10_codec",
        "broker/protocols/mqtt/codec", "broker/protocols/stomp/codec",
        "broker/protocols/mqtt/state", "broker/stream_log",
        "broker/protocols/stream_protocol/codec", "broker/protocols/kafka/codec",
        "broker/protocols/kafka/groups", "broker/protocols/kafka/transactions", "broker/records")
# Subfolders that are libraries of their own, and so have a row in the include table.
NESTED_LIBRARIES = ("storage/checksum", "storage/thread",
                    "broker/protocols/mqtt/codec", "broker/protocols/stomp/codec",
                    "broker/inspect/node", "broker/protocols/mqtt/state",
                    "broker/protocols/mqtt/session", "broker/protocols/stream_protocol/codec",
                    "broker/protocols/kafka/codec", "broker/protocols/kafka/groups",
                    "broker/protocols/kafka/transactions")
# These host replicated parts, and must not name the protocols that have or may get one.
QUEUE_CORE = ("broker/queue", "broker/queue_group")
PROTOCOL_NAME = re.compile(r"mqtt|stomp|kafka", re.I)

# Which library an external header belongs to; the first match counts, None is free to all.
LIBRARIES = (
    (r"rocksdb/", "rocksdb"), (r"xxhash\.h", "xxhash"), (r"lz4(frame)?\.h", "lz4"),
    (r"(libdeflate|snappy-c|zstd|zstd_errors)\.h", "compression"), (r"fmt/", "fmt"),
    (r"boost/(asio|system)(/|\.hpp)", "asio"), (r"boost/beast(/|\.hpp)", "beast"),
    (r"boost/json(/|\.hpp)", "json"), (r"boost/url(/|\.hpp)", "url"), (r"boost/", "boost-data"),
    (r"spdlog/", "spdlog"), (r"openssl/", "openssl"), (r"CLI/", "cli"),
    (r"google/protobuf/", "protobuf"), (r"absl/container/btree_", "btree"),
    (r"absl/strings/escaping\.h", "base64"), (r"(grpc(pp)?|absl)/", "grpc"),
    (r"cjose/", "cjose"), (r"(open)?ldap\.h", "ldap"), (r"re2/", "re2"),
    (r"pugixml\.hpp", "pugixml"),
    (r"curl/", "curl"), (r"sanitizer/", None),
    (r"(sys|netinet|arpa|linux)/|(unistd|pthread|fcntl|signal|time|netdb|poll)\.h", "posix"),
    (r"[a-z_0-9]+(\.h)?$", None),
)

# (pattern, where, why). Comments and strings are blanked before the search.
BANNED = (
    (r"_clock::now|\bclock_gettime\b|\bgettimeofday\b|\btime\(\s*(nullptr|NULL|0)\s*\)", CORE,
     "the core takes time as an argument"),
    (r"\b(s?rand|random)\(|random_device|\bmt19937", CORE,
     "the core draws from the seeded generator passed in"),
    (r"\b(spdlog|log_(debug|info|warning|error|line|write)|std::(cout|cerr))\b|\bprintf\(", CORE,
     "the core does not log"),
    (r"\basio\b|\brocksdb\b|\bgrpc\b", CORE, "the core knows no sockets and no storage"),
    (r"\bstd::(jthread|thread|mutex|shared_mutex|lock_guard|unique_lock|scoped_lock|atomic|"
     r"condition_variable|async|future|promise)\b|\bthis_thread\b", CORE,
     "the core has no threads and no locks"),
    (r"\bthread_local\b|^\s+static (?!const|inline|cast|assert)[\w:<>,*& ]+ \w+( = .*|\{.*)?;",
     CORE,
     "no static mutable state in the core"),
    (r"\b(float|double)\b", ("raft", "broker/routing", "broker/queue", "broker/session",
                             "broker/catalog", "broker/protocols/mqtt/state"),
     "no floating point in replicated state"),
    (r"\bthrow\b", CODE_FOLDERS, "we throw nothing: Result, outcome or CHECK"),
    (r"\bstd::(mutex|shared_mutex|recursive_mutex)\b",
     ("broker/protocols", "broker/config", "broker/auth"),
     "shared nothing: post to the other reactor"),
    (r"\bco_spawn\b", ("broker/cluster", "broker/protocols", "broker/service", "broker/peers",
                       "broker/raft_group", "broker/queue_group", "broker/catalog_group"),
     "coroutines start in runtime::spawn"),
)

FRONT_ENDS = ("broker/protocols", "broker/service", "broker/node", "broker/inspect",
              "broker/federation")
RELEASED_FEATURES = "broker/catalog/level_features.h"
# A forced recovery, and the leader of a replicated part.
RUN_BELOW_THE_MINIMUM_LEVEL = ("broker/node/lifecycle.cpp", "broker/protocols/mqtt/state/")

# Messages leave a queue only with a reason.
ERASES_MESSAGES = re.compile(r"\brecord_?(\.|->)messages\.(erase|retain|replace_in_log)\(|"
                             r"\brecord_?(\.|->)(delayed|prepared)(\.|->)clear\(")
MAY_ERASE_MESSAGES = "broker/queue/ledger/removals.cpp"
OPENS_KEY = re.compile(r"groups(_|\(\))?(\.|->)open\(")
MAY_OPEN_KEYS = ("broker/service/backend/group_key.h",
                 "broker/service/backend/moves/moving_groups.h",
                 "broker/service/consume/pull/pulling_groups.cpp")

# The only places that catch libraries' exceptions.
MAY_CATCH = {"broker/runtime/spawn.cpp", "broker/main.cpp", "broker/ctl/main.cpp",
             "broker/perf/main.cpp",
             "broker/runtime/log.cpp",}        # at startup: spdlog's file sink

UNFINISHED = re.compile(r"\b(TODO|FIXME|XXX|HACK)\b")
# Words that these rules themselves have to spell.
MAY_SPELL = {"tests/tidy/tidy.py", "tests/tidy/tidy_test.py"}

# Folders whose tests lie elsewhere.
NO_UNIT_FOLDER = {"broker": "tests/cluster"}


class Tree:
    def __init__(self, root):
        self.root = root
        self.files = project_files.all_files(pathlib.Path(root))
        self._texts = {}

    def text(self, path):
        if path not in self._texts:
            with open(os.path.join(self.root, path), encoding="utf-8", errors="replace") as file:
                self._texts[path] = file.read()
        return self._texts[path]

    def code(self, *folders):
        """C++ files below the folders, all of them when none is given."""
        return [path for path in self.files if path.endswith((".h", ".cpp")) and
                (not folders or path.startswith(tuple(folder + "/" for folder in folders)))]

    def exists(self, path):
        return os.path.exists(os.path.join(self.root, path))


def folder_of(path):
    """The folder of the include table: broker/protocols/http, broker/queue, raft, broker. A
    subfolder belongs to its parent, unless it is one of NESTED_LIBRARIES."""
    for library in NESTED_LIBRARIES:
        if path.startswith(library + "/"):
            return library
    parts = path.split("/")[:-1]
    if parts[:1] != ["broker"]:
        return "/".join(parts[:1])
    return "/".join(parts[:3 if parts[1:2] == ["protocols"] else 2])


@functools.cache
def blanked(text):
    """The text with comments' and literals' insides as blanks; lines stay."""
    pattern = re.compile(r'//[^\n]*|/\*.*?\*/|R"([^(\s]*)\(.*?\)\1"|"(?:\\.|[^"\\\n])*"'
                         r"|(?<![0-9a-fA-F])'(?:\\.|[^'\\\n])+'", re.S)
    return pattern.sub(lambda match: re.sub(r"[^\n]", " ", match.group()), text)


def read_include_table(text):
    table = {}
    for line in text.splitlines():
        line = line.split("#")[0].strip()
        if not line:
            continue
        folder, _, rest = line.partition(":")
        folders, _, libraries = rest.partition("|")
        table[folder.strip()] = (set(folders.split()), set(libraries.split()))
    return table


def library_of(header):
    for pattern, library in LIBRARIES:
        if re.match(pattern, header):
            return library
    return header.split("/")[0]


def check_includes(tree):
    table = read_include_table(tree.text("tests/tidy/include_table.txt"))
    for folder, (folders, _) in table.items():
        for other in folders & table.keys():
            if folder in table[other][0]:
                yield "tests/tidy/include_table.txt", 1, f"{folder} and {other} include each other"
    for path in tree.code(*CODE_FOLDERS):
        folder = folder_of(path)
        if folder not in table:
            yield path, 1, f"folder {folder} is not in tests/tidy/include_table.txt"
            continue
        folders, libraries = table[folder]
        for number, line in enumerate(tree.text(path).splitlines(), 1):
            include = re.match(r'\s*#\s*include\s*(?:"([^"]+)"|<([^>]+)>)', line)
            if not include:
                continue
            if include[1]:
                other = folder_of(include[1])
                if other != folder and other not in folders:
                    yield path, number, f"{folder} may not include {include[1]}"
            else:
                library = library_of(include[2])
                if library and library not in libraries:
                    yield path, number, f"{folder} may not name {library} (<{include[2]}>)"


def check_sizes(tree):
    for path in tree.code():
        lines = tree.text(path).splitlines()
        if len(lines) > MAX_FILE_LINES:
            yield path, MAX_FILE_LINES + 1, (f"{len(lines)} lines, allowed are {MAX_FILE_LINES}: "
                                             "which second class in it wants a name?")
    for path in tree.files:
        if not path.endswith((".h", ".cpp", ".py", ".txt", ".proto", ".cmake")):
            continue
        if "/corpus/" in path or path == "tests/tidy/include_table.txt" or (
                path.startswith("tests/scenario/") and path.endswith(".txt")) or (
                path.endswith(("differential/differences.txt", "golden/requests.txt"))):  # data
            continue
        for number, line in enumerate(tree.text(path).splitlines(), 1):
            if len(line) > MAX_COLUMNS and "http" not in line and "CMakeLists" not in path:
                yield path, number, f"{len(line)} columns, allowed are {MAX_COLUMNS}"


def check_folders(tree):
    for path in tree.code("broker"):
        if os.path.dirname(path) == "broker" and path != "broker/main.cpp":
            yield path, 1, "only main.cpp is directly in broker: move this into a folder"


def functions(text):
    """(first line, last line) of what looks like a function with a body over several lines."""
    lines = blanked(text).splitlines()
    stack = []
    head_start = 0
    head = ""
    for number, line in enumerate(lines):
        stripped = line.strip()
        if not head.strip():
            head, head_start = "", number
        head += line + "\n"
        for character in line:
            if character == "{":
                control = re.match(r"\s*(\}\s*)?(if|for|while|switch|else|do|case|return|namespace|"
                                   r"class|struct|union|enum|extern)\b", head)
                stack.append((head_start, "(" in head and not control))
            elif character == "}" and stack:
                start, is_function = stack.pop()
                if is_function and number > start:
                    yield start + 1, number + 1
        if not stripped or stripped.endswith((";", "}", "{", ":")) or stripped.startswith("#"):
            head = ""


def check_functions(tree):
    for path in tree.code():
        for first, last in functions(tree.text(path)):
            if last - first + 1 > MAX_FUNCTION_LINES:
                yield path, first, (f"a function of {last - first + 1} lines, allowed are "
                                    f"{MAX_FUNCTION_LINES}")


def check_banned(tree):
    for pattern, folders, why in BANNED:
        expression = re.compile(pattern)
        for path in tree.code(*folders):
            for number, line in enumerate(blanked(tree.text(path)).splitlines(), 1):
                if expression.search(line) and "#include" not in line:
                    yield path, number, f"{why}: {line.strip()}"
    for path in tree.code("broker"):
        for number, line in enumerate(blanked(tree.text(path)).splitlines(), 1):
            if path != MAY_ERASE_MESSAGES and ERASES_MESSAGES.search(line):
                yield path, number, f"remove messages with a reason, through {MAY_ERASE_MESSAGES}"
            if path not in MAY_OPEN_KEYS and OPENS_KEY.search(line):
                yield path, number, "let a service::GroupKey own a key of Groups"
    for path in tree.code(*CODE_FOLDERS):
        if path in MAY_CATCH:
            continue
        for number, line in enumerate(blanked(tree.text(path)).splitlines(), 1):
            if re.search(r"\bcatch\s*\(", line):
                yield path, number, "exceptions are caught in runtime::spawn and at startup only"


def check_unordered(tree):
    """In the core nothing may walk an unordered container, whose order is nobody's choice, unless
    what it found is sorted in the lines below."""
    declared = re.compile(r"\bunordered_\w+<[^;]*?>\s*(\w+)\s*[;{=]", re.S)
    for path in tree.code(*CORE):
        text = blanked(tree.text(path))
        header = path.removesuffix(".cpp") + ".h"
        known = text
        if header != path and header in tree.files:
            known += blanked(tree.text(header))
        for name in set(declared.findall(known)):
            lines = text.splitlines()
            for number, line in enumerate(lines, 1):
                sorted_below = "sort(" in "".join(lines[number:number + 5])
                walks = re.search(rf"for \(.*: .*\b{name}\)|\b{name}\.c?r?begin\(", line)
                if walks and not sorted_below:
                    yield path, number, f"{name} is unordered: its order must not show"


def check_unfinished(tree):
    for path in tree.files:
        if path in MAY_SPELL or "/corpus/" in path or path.endswith((".png", ".svg", ".bin")):
            continue
        for number, line in enumerate(tree.text(path).splitlines(), 1):
            if UNFINISHED.search(line):
                yield path, number, f"unfinished: {line.strip()}"


def check_headers(tree):
    included = set()
    for path in tree.code():
        folder = os.path.dirname(path)
        for name in re.findall(r'#\s*include\s*"([^"]+)"', tree.text(path)):
            included.add(name)
            if "/" not in name:
                yield path, 1, f'#include "{name}" must give the path from the root'
    for path in tree.code():
        text = tree.text(path)
        if not path.endswith(".h"):
            continue
        if not text.startswith("// "):
            yield path, 1, "a header opens with what it is, who owns it and where it lives"
        if "#pragma once" not in text:
            yield path, 1, "#pragma once is missing"
        if path not in included:
            yield path, 1, "nobody includes it: a dead file"


def check_unit_mirror(tree):
    for folder in sorted({folder_of(path) for path in tree.code(*CODE_FOLDERS)
                          if path.endswith(".cpp")}):
        if folder in NO_UNIT_FOLDER:
            continue
        if not any(path.startswith(f"tests/unit/{folder}/") and path.endswith("_test.cpp")
                   for path in tree.files):
            yield folder, 1, f"has no tests in tests/unit/{folder}"
    for path in tree.files:
        if path.startswith("tests/unit/") and path.endswith("_test.cpp"):
            folder = os.path.dirname(path).removeprefix("tests/unit/")
            if not tree.exists(folder):
                yield path, 1, f"mirrors no folder: there is no {folder}"


def check_doc_links(tree):
    for path in tree.files:
        if not path.endswith(".md"):
            continue
        in_code = False
        for number, line in enumerate(tree.text(path).splitlines(), 1):
            in_code ^= line.lstrip().startswith("```")
            if in_code:
                continue
            for link in re.findall(r"\]\(([^)\s]+)\)", line):
                target = link.split("#")[0]
                if not target or re.match(r"[a-z]+:", target):
                    continue
                if not tree.exists(os.path.normpath(os.path.join(os.path.dirname(path), target))):
                    yield path, number, f"the link to {link} leads nowhere"


def check_import_path(tree):
    """tests/pytest.ini sets the import path of the tests, and no module on it hides another."""
    settings, only_editor = "tests/pytest.ini", "tests/support/import_paths.py"
    sources = [path for path in tree.files
               if path.endswith(".py") and not os.path.islink(os.path.join(tree.root, path))]
    for path in sources:
        if path.startswith("tests/") and path != only_editor and path not in MAY_SPELL:
            for number, line in enumerate(tree.text(path).splitlines(), 1):
                if re.search(r"\bsys\.path\b", line):
                    yield path, number, (f"add the folder to {settings} instead; a script gets "
                                         f"that path from {only_editor}")
    if settings not in tree.files:
        return
    parser = configparser.ConfigParser()
    parser.read_string(tree.text(settings))
    shared = {os.path.normpath(f"tests/{one}") for one in parser["pytest"]["pythonpath"].split()}
    # pytest finds its own files by their paths, and a client library's program runs alone.
    modules = [path for path in sources
               if (path.startswith("tests/") or os.path.dirname(path) in shared)
               and not re.search(r"(/conftest|_test|/clients/.+/\w+)\.py$", path)]
    names = collections.Counter(os.path.basename(path) for path in modules)
    for path in modules:
        if os.path.dirname(path) in shared and names[os.path.basename(path)] > 1:
            yield path, 1, "is on the import path, and another module has its name: rename one"


def plugin_protocols(tree: Tree) -> list[str]:
    """The protocols that have a descriptor."""
    return sorted({found[1] for path in tree.files
                   if (found := re.match(rf"{PLUGINS}/(\w+)/", path))})


def check_queue_core(tree: Tree) -> Iterator[Problem]:
    """Comments and strings count too, and so do the names of files."""
    advice = "use queue_group::ReplicatedPart instead"
    for path in tree.code(*QUEUE_CORE):
        for number, line in enumerate([path, *tree.text(path).splitlines()]):
            if found := PROTOCOL_NAME.search(line):
                yield path, max(number, 1), f"the queue core names {found[0]}: {advice}"


def check_levels(tree: Tree) -> Iterator[Problem]:
    """A node serves only from the previous release's level on, so only the newest can be absent."""
    for path in tree.code(*FRONT_ENDS):
        if path.startswith(RUN_BELOW_THE_MINIMUM_LEVEL):
            continue
        released = "|".join(re.findall(r"constexpr Level (\w+)", tree.text(RELEASED_FEATURES))
                            if tree.exists(RELEASED_FEATURES) else [])
        level = rf"(catalog::)?(Level\b{'|' if released else ''}{released})\b"
        check = re.compile(rf"(allows\(|level\(\)\s*[<>=!]=?)\s*{level}")
        text = blanked(tree.text(path))
        for found in check.finditer(text):
            yield (path, text.count("\n", 0, found.start()) + 1,
                   "a front end checks only the newest feature level: delete this check")


def check_folder_table(tree: Tree) -> Iterator[Problem]:
    """The rule doc-links finds a row whose folder is gone."""
    readme = "broker/README.md"
    if readme not in tree.files:
        return
    listed = re.findall(r"(?m)^\|[^|]*\| \[`([\w/]+)`\]\(\1/README.md\)", tree.text(readme))
    folders = {found[1] for path in tree.files
               if (found := re.match(r"broker/(protocols/\w+|\w+)/", path))}
    for folder in sorted(folders - set(listed)):
        yield readme, 1, f"add a row for {folder} to the table"


def check_settings(tree):
    """A setting that nothing outside broker/config reads does nothing: an operator is lied to."""
    yield from unread_settings(tree, "broker/config/settings.h", "Settings")
    yield from unread_settings(tree, "broker/config/plugins/plugin_settings.h", "PluginSettings")
    for protocol in plugin_protocols(tree):
        yield from unread_settings(tree, f"{PLUGINS}/{protocol}/{protocol}_plugin.h",
                                   protocol.title().replace("_", "") + "Settings")


def unread_settings(tree, header, struct):
    if header not in tree.files:
        return
    text = tree.text(header)
    begin = text.index(f"struct {struct} ")
    used = "\n".join(blanked(tree.text(path)) for path in tree.code("broker")
                     if not path.startswith("broker/config/"))
    read = set(re.findall(r"\bsettings_?\.(?=(\w+))", used))
    member = re.compile(r"^  [\w:<>,* ]+ (\w+)(?: = .*|\{.*)?;")
    for number, line in enumerate(text[begin:text.index("\n};", begin)].splitlines(),
                                  text[:begin].count("\n") + 1):
        found = member.match(line)
        if found and found[1] in ("rabbitmq_folder", "discovery", "log_dir", "amqp_listeners_off"):
            continue  # load makes other settings of these
        if found and found[1] not in read:
            yield header, number, f"{found[1]} is read nowhere outside broker/config"


def sizes_of_classes(tree):
    """The header and the size of each class, by folder/Class."""
    sources = {}
    for path in tree.code(*CODE_FOLDERS):
        if path.endswith(".cpp"):
            sources.setdefault(folder_of(path), []).append(blanked(tree.text(path)))
    return {f"{folder_of(path)}/{name}": (path, size)
            for path in tree.code(*CODE_FOLDERS) if path.endswith(".h")
            for name, size in class_sizes.sizes(blanked(tree.text(path)),
                                                sources.get(folder_of(path), []))}


def check_classes(tree: Tree) -> Iterator[Problem]:
    table = "tests/tidy/class_sizes.txt"
    found = sizes_of_classes(tree)
    limits = dict.fromkeys(found, class_sizes.LIMIT)
    lines = tree.text(table).splitlines() if table in tree.files else []
    for number, line in enumerate(lines, 1):
        if not (words := line.partition("#")[0].split()):
            continue
        name = words[0]
        if name not in found or not class_sizes.excess(found[name][1], class_sizes.LIMIT):
            yield table, number, f"{name} needs no exception: delete this line"
            continue
        raised = {key: int(value) for key, value in (word.split("=") for word in words[1:])}
        limits[name] = class_sizes.LIMIT._replace(**raised)
    for name, (path, size) in found.items():
        for excess in class_sizes.excess(size, limits[name]):
            yield path, 1, f"{name} has {excess}: split it, or give the reason in {table}"


RULES = {
    "includes": check_includes, "sizes": check_sizes, "functions": check_functions,
    "banned": check_banned, "unordered": check_unordered, "unfinished": check_unfinished,
    "headers": check_headers, "unit-mirror": check_unit_mirror, "doc-links": check_doc_links,
    "settings": check_settings, "classes": check_classes, "folders": check_folders,
    "folder-table": check_folder_table,
    "import-path": check_import_path, "queue-core": check_queue_core, "levels": check_levels,
}


def check_format(tree):
    program = shutil.which("clang-format-22")
    if not program:
        yield "clang-format-22", 0, "is missing: tests/run tidy installs it"
        return
    done = subprocess.run([program, "--dry-run", "-Werror", *tree.code()], cwd=tree.root,
                          capture_output=True, text=True, check=False)
    for path, line in sorted(set(re.findall(r"^(\S+?):(\d+):\d+: error:", done.stderr, re.M))):
        yield path, int(line), "not as clang-format-22 lays it out: clang-format-22 -i " + path


def problems_of(root, rules):
    tree = Tree(root)
    return [f"{path}:{line}: {text} [{name}]" for name, rule in rules.items()
            for path, line, text in rule(tree)]


def main():
    parser = argparse.ArgumentParser()
    here = os.path.dirname(os.path.abspath(__file__))
    parser.add_argument("root", nargs="?", default=os.path.dirname(os.path.dirname(here)))
    parser.add_argument("--rule", choices=RULES)
    parser.add_argument("--format", action="store_true")
    options = parser.parse_args()
    rules = {"format": check_format} if options.format else RULES
    if options.rule:
        rules = {options.rule: RULES[options.rule]}
    problems = problems_of(os.path.abspath(options.root), rules)
    for problem in problems:
        print(problem)
    print(f"{len(problems)} problems" if problems else "tidy")
    return 1 if problems else 0


if __name__ == "__main__":
    sys.exit(main())
