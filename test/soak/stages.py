"""The stages of scripts/soak. The checks of a stage should take about 10 minutes on two cores,
and at most 15. The rest of its 25 minutes is for the first build."""

import os
import pathlib
import re
import shlex
import sys
from collections.abc import Iterator, Sequence

from stage import Stage

sys.path.append(str(pathlib.Path(__file__).resolve().parents[1] / "readme"))
import pages

TESTS = pathlib.Path(__file__).resolve().parents[1]
BUILD = "scripts/build build -Dtests=true -Dwerror=true --"
ALL = ["scripts/setup test", f"{BUILD} all"]
PROGRAM = ["scripts/setup test", f"{BUILD} product test/process/load"]
CLIENTS = ["scripts/setup test soak", f"{BUILD} all"]
DEBROS = 'DEBROS="$PWD/build/cli/debros"'
PACKAGE = 'PYTHONPATH="$PWD/build/bindings/python"'
# For a judge in Python. Other versions compute other digits and statistics.
OUR_SQLITE = "libdebros/sqlite/libdbr_sqlite_shared.so"
SAME_SQLITE = f'LD_PRELOAD="$PWD/build/{OUR_SQLITE}"'
MESON = "meson test -C build --no-rebuild --print-errorlogs --timeout-multiplier 1000"
SIM = "build/test/sim"
CHECK_SECONDS = 900
FUZZ_SECONDS = 1200  # of all targets of a stage; two run at a time


def slices(first: int, count: int, size: int) -> list[tuple[int, int]]:
    """The beginning and the length of each."""
    return [(first + i, min(size, count - i)) for i in range(0, count, size)]


def family(name: str, about: str, needs: list[str], parts: Sequence[list[str]]) -> list[Stage]:
    return [Stage(f"{name}-{n}", about, needs, part) for n, part in enumerate(parts, 1)]


def in_parallel(commands: Sequence[str]) -> list[str]:
    quoted = " ".join(f"'{command}'" for command in commands)
    return [f"printf '%s\\0' {quoted} | xargs -0 -n 1 -P \"$(nproc)\" bash -xc"]


def seed_runs(command: str, count: int, size: int, first: int = 1000) -> list[str]:
    return [f"{command} --first {at} --count {n}" for at, n in slices(first, count, size)]


def simulated(name: str, about: str, runs: list[str], per_stage: int) -> list[Stage]:
    """Each run is a program of test/sim with its arguments."""
    programs = " ".join(sorted({"test/sim/" + run.split()[0] for run in runs}))
    commands = [f"{SIM}/{run}" for run in runs]
    parts = [in_parallel(commands[at : at + n]) for at, n in slices(0, len(runs), per_stage)]
    return family(name, about, ["scripts/setup build", f"{BUILD} {programs}"], parts)


def suites() -> Iterator[Stage]:
    for name, run, n, about in (
        ("whole", "whole", 10, "every test, without samples"),
        ("long", "long", 4, "the long forms: more rounds, bytes, rows and nodes"),
        ("future", "future", 4, "every test that sees the calendar, two years ahead"),
        ("system-sqlite", "system-sqlite", 3, "the tests with the SQLite of the system"),
        ("portable", "portable", 3, "the tests without the fast paths of Linux"),
        ("address", "address-all", 40, "every test, under the address sanitizer"),
        ("thread", "thread-all", 6, "the tests with threads, under the thread sanitizer"),
    ):
        parts = [[f"TEST_PART={k}/{n} scripts/test {run}"] for k in range(1, n + 1)]
        yield from family(name, about, [], parts)
    about = "the tests of Python and Node.js, under the address sanitizer"
    yield Stage("bindings", about, [], ["scripts/test bindings"])


def whole_nodes(seeds: int) -> Iterator[Stage]:
    batches = [
        "--nodes 3 --count 560 --twice",
        "--nodes 3 --first 561 --count 560 --twice",
        "--nodes 7 --count 40 --twice",
        "--nodes 3 --first 700001 --count 80 --poor",
        "--nodes 5 --count 624 --twice",
        "--voters 5 --nodes 6 --count 60",
        "--voters 7 --nodes 8 --count 30",
        "--matrix --count 4",
    ]
    runs = [f"sim_test {batch}" for batch in batches]
    yield from simulated("first-seeds", "the first seeds, most of them twice", runs, 4)
    # A batch of at least 450 seeds also fails if it has not met each rare event.
    runs = []
    for at, size in slices(100000 + int(os.environ.get("FIRST", "1")), seeds, 1000):
        half = max(size // 2, 1)
        for nodes, n in ((5, half), (3, half), (7, half // 5 + 1)):
            runs.append(f"sim_test --nodes {nodes} --first {at} --count {n}")
    yield from simulated("seeds", "simulated clusters of 3, 5 and 7 under faults", runs, 6)
    runs = seed_runs("sim_test --matrix", seeds // 640 + 1, 20)
    yield from simulated("matrix", "each kind of faults with each load", runs, 2)
    runs = []
    for nodes, public in ((3, 1), (5, 2), (7, 1), (7, 2)):
        homes = f"--nodes {nodes} --public {public}"
        runs += seed_runs(f"sim_test {homes} --stop", seeds // 100 + 1, 340)
        runs += seed_runs(f"topics_sim {homes}", seeds // 1000 + 1, 340)
    yield from simulated("homes", "simulated members behind routers", runs, 4)
    runs = []
    for nodes in (3, 5):
        runs += seed_runs(f"sim_test --lease --nodes {nodes}", seeds // 100 + 1, 130)
    for program in ("ns_move_sim", "placement_sim"):
        runs += seed_runs(f"{program} --lease 1 --nodes 4", seeds // 1000 + 1, 30)
    yield from simulated("read-lease", "the read lease, with clocks that drift", runs, 6)
    runs = []
    for kind in ("pause", "isolate", "halves", "one-way", "crash", "cut"):
        runs += seed_runs(f"sim_test --horizon 10 --nemesis {kind}", seeds // 500 + 1, 400)
    yield from simulated("late-copies", "databases that soon forget a write", runs, 6)
    runs = []
    for kind in ("isolate", "mixed", "halves", "one-way"):
        calm = f"sim_test --calm --nodes 3 --nemesis {kind}"
        runs += seed_runs(calm, seeds // 300 + 1, 400)
    yield from simulated("calm", "each fault meets an idle cluster", runs, 4)
    runs = ["room_sim --nodes 1 --count 4", "room_sim --nodes 3 --count 4"]
    for nodes in (1, 3, 5):
        runs += seed_runs(f"room_sim --nodes {nodes}", seeds // 1000 + 5, 120)
    yield from simulated("room", "large writes on small simulated disks", runs, 6)
    runs = []
    for how in ("--nodes 1", "--nodes 3", "--nodes 5", "--nodes 3 --poor 1"):
        runs += seed_runs(f"archive_sim {how} --ms 30000", seeds // 1000 + 4, 120)
    yield from simulated("archive-seeds", "archivers and restores under faults", runs, 4)
    yield Stage(
        "archiver-weeks",
        "two archivers and retention over weeks, on a model of the cluster",
        ["scripts/setup build", f"{BUILD} test/cli_tests"],
        [f"ARCHIVER_SEEDS={min(seeds // 250 + 2, 600)} build/test/cli_tests archiver"],
    )


def topics(seeds: int) -> Iterator[Stage]:
    runs = ["topics_sim --nodes 5 --count 6"]
    for nodes in (3, 5, 12):
        runs += seed_runs(f"topics_sim --nodes {nodes}", seeds // 500 + 1, 210)
    runs.append("gaps_sim --count 4000")
    yield from simulated("topics", "messages under faults", runs, 4)
    runs = []
    for nodes in (3, 5):
        runs += seed_runs(f"streams_sim --nodes {nodes}", seeds // 200 + 1, 100)
    yield from simulated("consumers", "a stream under faults and moves", runs, 4)
    runs = ["churn_sim --count 2", "churn_sim --replaced 0 --seconds 5"]
    runs += seed_runs("churn_sim --seconds 120", seeds // 4000 + 5, 3)
    runs += seed_runs("churn_sim --hubs 8 --seconds 120", seeds // 4000 + 1, 3)
    yield from simulated("churn", "messages while members come and go", runs, 4)
    runs = [
        "tree_sim --hubs 64 --members 1000 --clients 200 --sends 105",
        "tree_sim --hubs 64 --members 1000 --clients 200 --sparse 1 --sends 350",
        "tree_sim --hubs 64 --members 400 --clients 80 --cuts 30 --seconds 100",
        "tree_sim --hubs 64 --members 60 --changes 1 --count 10",
        "tree_sim --changes 1 --count 40",
    ]
    yield from simulated("tree", "messages among up to 1,000 members", runs, 5)


def histories(seeds: int) -> Iterator[Stage]:
    for name, variable, count, size, command in (
        ("keys", "KV", seeds // 20, 2500, "sql_tests kv_history"),
        ("transactions", "TX", seeds // 100 + 3, 1500, "sessions_tests transaction"),
        ("overlaps", "TX", seeds // 200 + 3, 600, "sessions_tests overlap"),
        ("streams-model", "STREAM", seeds // 20, 2500, "db_tests streams_model"),
        ("consensus", "SIM", seeds // 5, 10000, "services/consensus/consensus_sim_test"),
    ):
        needs = ["scripts/setup build", f"{BUILD} test/{command.split()[0]}"]
        program = f"build/test/{command}"
        # A few seeds do not meet all events that these tests expect.
        parts = [
            [f"DEBROS_FIRST_SEED={at} DEBROS_{variable}_SEEDS={max(n, 30)} {program}"]
            for at, n in slices(1, count, size)
        ]
        yield from family(name, f"simulated histories of {name}", needs, parts)
    tests = {
        "group_tests": "divergence",
        "membership_tests": "old_image",
        "directory_tests": "old_copies",
    }
    runs = [
        f"DEBROS_FIRST_SEED={at} DEBROS_SEEDS={n} build/test"
        for at, n in slices(1, min(seeds // 200 + 20, 1000), 260)
    ]
    yield from family(
        "images",
        "simulated members go back to older images",
        ["scripts/setup build", *(f"{BUILD} test/{program}" for program in tests)],
        [in_parallel([f"{run}/{name} {file}" for name, file in tests.items()]) for run in runs],
    )


def faults(garbage: int) -> Iterator[Stage]:
    parts = [[f"python3 test/mutants/mutants.py build --part {k}/4"] for k in range(1, 5)]
    yield from family("mutants", "the tests notice each inserted bug", ALL, parts)
    build = "scripts/build build/failpoints -Dfailpoints=true -Dcli=false -- test/sim/sim_test"
    check = "python3 test/sim/points_test.py build/failpoints/test/sim/sim_test libdebros 200"
    needs = ["scripts/setup build", build]
    yield Stage("failpoints", "a node dies at each failpoint", needs, [check])
    check = f"{MESON} process_strangers --test-args Strangers.test_garbage_beside_load"
    parts = [
        [f"DEBROS_FIRST_SEED={at} DEBROS_GARBAGE_SECONDS={max(n, 20)} {check}"]
        for at, n in slices(0, garbage, CHECK_SECONDS)
    ]
    yield from family("garbage", "strangers send garbage to a node under load", ALL, parts)
    oracle = f"{SAME_SQLITE} {DEBROS} /usr/bin/python3 test/backups/oracle.py"
    parts = [[f"{oracle} --first {at} --count {n}"] for at, n in slices(1, 1000, 250)]
    needs = [*PROGRAM, f"{BUILD} {OUR_SQLITE}"]
    yield from family("backups", "generated databases come back unchanged", needs, parts)


def fuzzers(seconds: int) -> Iterator[Stage]:
    names = sorted(path.stem.removesuffix("_fuzz") for path in TESTS.glob("fuzz/*_fuzz.c*"))
    # A later round goes on with the inputs that the earlier ones have found.
    parts = [
        [f"test/soak/fuzz {each} {' '.join(names[at : at + n])}"]
        for _, each in slices(0, seconds, FUZZ_SECONDS // 2)
        for at, n in slices(0, len(names), FUZZ_SECONDS // each)
    ]
    about = "libFuzzer on each decoder, in C and C++"
    yield from family("fuzz", about, ["scripts/setup fuzz"], parts)


def applications() -> Iterator[Stage]:
    check = f'{DEBROS} {PACKAGE} python3 test/soak/sqlite_cases.py "$(test/soak/sqlite-tests)"'
    check = f"{SAME_SQLITE} {check}"
    needs = [*ALL, "test/soak/sqlite-tests"]
    yield Stage("sqlite", "the SQL of SQLite's own tests, compared with SQLite", needs, [check])
    runs = seed_runs("test/sessions/oracle.py", 2000, 1000, first=1)
    addon = "bindings/node/debros.node"
    start = f'{DEBROS} {PACKAGE} DEBROS_NATIVE="$PWD/build/{addon}" .deps/check/bin/python'
    checks = in_parallel([f"{start} {run}" for run in runs])
    about = "generated scripts through each driver, compared with SQLite"
    yield Stage("sessions", about, [*ALL, f"{BUILD} {addon}"], checks)
    runs = seed_runs("test/sessions/capture.py", 2000, 1000, first=1)
    checks = in_parallel([f"{start} {run}" for run in runs])
    about = "the same on captured tables, compared with a copy from their stream"
    yield Stage("capture", about, [*ALL, f"{BUILD} {addon}"], checks)
    about = "workers and readers of streams, through kills, pauses and moves"
    yield Stage("stream-faults", about, ALL, [f"{start} test/soak/stream_faults.py"])
    about = "namespaces come, go and move, while members lose their power"
    disk = 'DEBROS_POWER_LOSS="$PWD/build/test/process/power_loss.so"'
    checks = [f"{disk} {start} test/soak/namespace_faults.py --first {i}" for i in range(6)]
    yield Stage("namespace-faults", about, ALL, checks)
    for name, used in (("member", "locks, watches, transactions and roles"), ("http", "HTTP")):
        about = f"{used}, while members join, leave and fail"
        program = f"{disk} {start} test/soak/{name}_faults.py --faults 8"
        yield Stage(f"{name}-faults", about, ALL, [f"{program} --first {i}" for i in range(6)])
    runs = seed_runs("test/soak/folder_faults.py", 90, 15)
    runs += seed_runs("test/soak/folder_faults.py", 45, 15, first=5000)
    about = "files of a member are deleted, emptied, replaced, or get other modes"
    yield Stage("folder-faults", about, ALL, in_parallel([f"{start} {run}" for run in runs]))
    python = f"{PACKAGE} DEBROS_PANDAS=1 .deps/check/bin/python test/python"
    programs = ["try_dialect_suite", "try_tools", "dbapi_test", "package_test"]
    checks = [f"{python}/{name}.py" for name in programs]
    yield Stage("python-tools", "SQLAlchemy's suite, pandas, Alembic and more", CLIENTS, checks)
    names = sorted(x.stem.removesuffix("_app") for x in TESTS.glob("soak/python_apps/*_app.py"))
    for name, flag, about in (
        ("python-apps", "", "an application from PyPI, while the leader dies"),
        ("python-groups", " --groups", "the same, while namespaces and replicas move"),
    ):
        parts = [[f"test/soak/python_apps.py build{flag} {app}"] for app in names]
        yield from family(name, about, ALL, parts)
    names = sorted(x.stem.removesuffix("_test") for x in TESTS.glob("soak/node/*_test.js"))
    parts = [[f"test/soak/node/run build {app}"] for app in names]
    needs = [*PROGRAM, f"{BUILD} bindings/node/debros.node"]
    yield from family("node-apps", "better-auth, Next.js, Prisma, Deno and Bun", needs, parts)
    check = f'{DEBROS} PYTHONPATH="$PWD/test/gateway" test/soak/prometheus.py'
    yield Stage("prometheus", "Prometheus with the alert rules", CLIENTS, [check])
    for name, program, about in (
        ("libsql", "libsql_clients", "libSQL's clients, drizzle-kit and Prisma"),
        ("gorm", "gorm_nginx", "GORM behind nginx with round robin"),
        ("live-rows", "streams_browser", "a browser follows a stream while its nodes die"),
        ("rqlite", "rqlite_clients", "gorqlite"),
        ("migrations", "migration_tools", "Payload and golang-migrate"),
        ("mastra", "mastra_storage", "Mastra's storage for libSQL"),
        ("libp2p", "libp2p_peers", "go-libp2p and rust-libp2p over QUIC"),
    ):
        yield Stage(name, about, CLIENTS, [f"test/soak/{program}.py build"])


def lost_site() -> Stage:
    get = ".deps/wheel/bin/python test/soak/conda-program 'rclone >=1.73' build/soak/rclone"
    server = 'RCLONE="$PWD/build/soak/rclone/bin/rclone"'
    check = f"{server} test/soak/python_apps.py build lost_site.py"
    about = "Wagtail loses all members, and returns from an archive in S3"
    return Stage("lost-site", about, [*ALL, "scripts/setup wheel", get], [check])


def released() -> Iterator[Stage]:
    update = "test/released/update.py build"
    parts = [[f"{update} -k From{name}Leader"] for name in ("04", "07", "08", "09", "091")]
    cases = ("Indexes", "Standby", "Searches", "Streams")
    parts.append([f"{update} From091{name}" for name in cases])
    parts.append([f"{update} From04Values From04Crash From04Recovery From04SharedSqlite"])
    yield from family("update", "a released version is updated under load", PROGRAM, parts)
    check = "test/released/mixed.py build"
    yield Stage("mixed", "old members and clients beside groups", PROGRAM, [check])
    check = "DEBROS_LONG=1 test/released/wedged.py build"
    yield Stage("wedged", "0.7 fills disks or memory; this version recovers", PROGRAM, [check])
    needs = [*ALL, f"{update} From04LeaderFirst"]  # it builds 0.4, which one act needs
    check = "bench/compare-sizes --mb 200 --folder build/soak"
    yield Stage("sizes", "changes of 200 MB on nodes with 256 MiB", needs, [check])
    parts = [[f"test/soak/slow_lines.py build -k test_{k}_"] for k in ("tcp", "quic", "a")]
    yield from family("lines", "real members on slow and narrow lines", ALL, parts)
    check = "bench/compare-restore --folder build/soak"
    yield Stage("restore", "a backup of 2 GB into a new cluster with 256 MiB", ALL, [check])
    check = "bench/compare-repair --mb 200 --folder build/soak"
    yield Stage("repair", "damaged pages are repaired under writes", ALL, [check])


def comparisons() -> Stage:
    types = ".deps/check/bin/mypy --allow-untyped-calls --follow-imports silent"
    files = "bench/applications bench/peers bench/compare-applications bench/write-page"
    checks = [
        f"MYPYPATH=test/process/harness {types} --scripts-are-modules {files}",
        "bench/compare-applications --rounds 1 --seconds 0.1 --costs",
        "bench/compare --rounds 1 --seconds 0.1 --only 'durable (write|put), p50'",
        "bench/compare-topics --rounds 1 --seconds 0.1 --only '256 bytes'",
        "bench/compare-sql --rounds 1",
        "bench/compare-start --rounds 1",
    ]
    return Stage("comparisons", "the benchmarks beside other products still work", ALL, checks)


def extremes() -> list[Stage]:
    walk = f"{DEBROS} python3 test/gateway/extremes_test.py"
    parts = [[f"WALK_PART={k}/6 {walk}"] for k in range(1, 7)]
    return family("extremes", "the longest and deepest input of all SQL", PROGRAM, parts)


def npm_packages() -> Iterator[Stage]:
    version = "$(.deps/bin/node -p 'require(\"./package.json\").version')"
    install = "test/nodejs/run --test-reporter=spec test/nodejs/package_test.js"
    for name, target, setup, about in (
        ("npm", "linux-x64-glibc", "zig", "the npm archive works without a compiler"),
        ("npm-musl", "linux-x64-musl", "other-nodes", "its tests in a Node.js with musl"),
        ("npm-arm64", "linux-arm64-glibc", "other-nodes", "its tests under qemu-user"),
        ("npm-wine", "win32-x64", "wine", "its tests in a Node.js for Windows, in wine"),
    ):
        archive = f"dist/debros-{version}-{target}.tgz"
        needs = [*PROGRAM, f"scripts/setup {setup}", f"scripts/release {target} npm"]
        checks = [f"DEBROS_PACKAGE={archive} {install}"] if name == "npm" else []
        checks.append(f"test/nodejs/try-archive {archive}")
        yield Stage(name, about, needs, checks, limit_per_command=True)
    check = f'DEBROS_PACKAGE="git+file://$PWD" {install}'
    yield Stage("npm-git", "npm builds from the repository", ["scripts/setup node"], [check])


def wheels() -> Iterator[Stage]:
    for name, target, setup, about in (
        ("wheel-musl", "linux-x64-musl", "zig", "the loader of musl takes the wheels"),
        ("wheel", "linux-x64-glibc", "zig", "each Python installs its wheel, and tests it"),
        ("wheel-arm64", "linux-arm64-glibc", "arm64", "the wheels run a node under qemu-user"),
        ("wheel-wine", "win32-x64", "wine", "the wheels for Windows pass their tests in wine"),
    ):
        needs = [f"scripts/setup {setup}", f"scripts/release {target} wheel"]
        checks = [f"test/python/try_wheel.py {target}"]
        yield Stage(name, about, needs, checks, limit_per_command=True)


def systems() -> Iterator[Stage]:
    for name, check, about in (
        ("subproject", "test/readme/try_subproject.py", "the library as a subproject of Meson"),
        ("from-git", "test/readme/try_git.py", "pip builds from the repository"),
        ("coverage", "scripts/coverage", "the tests in C run enough lines of each file"),
        ("docs", "scripts/docs", "the manual builds as a site"),
        ("arm64", "scripts/test-arm64", "quick tests and a mixed cluster under qemu-user"),
    ):
        yield Stage(name, about, PROGRAM, [check])
    about = "the command for a Mac: it builds, installs and tries both packages"
    needs = [*PROGRAM, "scripts/test-install"]
    yield Stage("install", about, needs, [], limit_per_command=True)
    for version in (12, 13):
        # After a failure the chroot stays, with its logs.
        steps = ["create", "run ./scripts/demo", "run ./scripts/test", "remove"]
        needs = ["scripts/setup chroot", *(f"test/soak/debian {version} {x}" for x in steps)]
        about = "the demo, then the tests, in a fresh chroot; 25 minutes for each"
        yield Stage(f"debian-{version}", about, needs, [], limit_per_command=True)
    about = "the demo in a chroot with only compilers and Python, without root"
    yield Stage("from-source", about, ["scripts/setup chroot"], ["test/soak/from-source"])


def windows() -> Iterator[Stage]:
    needs = ["scripts/setup build wine"]
    for name, names, about in (
        ("disk", "files log store", "files, log and store of the Windows build, in wine"),
        ("api", "os multi api cpp examples", "its calls in C and C++"),
        ("cluster", "cluster", "a Windows member leads Linux members, and is killed"),
    ):
        yield Stage(f"wine-{name}", about, needs, [f"scripts/test-windows {names}"])


def artefacts() -> Iterator[Stage]:
    targets = [f"linux-{cpu}-{libc}" for cpu in ("x64", "arm64") for libc in ("musl", "glibc")]
    for target in [*targets, "win32-x64", "darwin-arm64"]:
        needs = ["scripts/setup artefacts" + (" wine" if target == "win32-x64" else "")]
        needs += [f"scripts/release {target} {kind}" for kind in ("archive", "wheel", "npm")]
        checks = [f"test/artefacts/check.py {target}"]
        about = "the files of a release: licences, imports, exports, and a run if possible"
        yield Stage(f"release-{target}", about, needs, checks, limit_per_command=True)
    about = "the processor time of the static build"
    yield Stage("static-speed", about, PROGRAM, ["bench/compare-static"], True)
    yield Stage("musl", "the tests in C with musl", [], ["scripts/test-musl"])


def manual() -> Iterator[Stage]:
    """The first commands of the pages that install or compile. A chroot gets the packages."""
    chroot = "test/soak/debian 12"
    done = {command for stage in systems() for command in stage.needs}
    for page in pages.all_pages():
        lines = [x for x in pages.for_the_soak(page) if f"{chroot} run {x}" not in done]
        script = "\n".join(lines)
        name = "page-" + page.removeprefix("docs/").removesuffix(".md").replace("/", "-")
        about = f"the first commands of {page}"
        if re.search(r"\b(apt|pip|npm) install |scripts/setup", script):
            steps = ["echo 'APT::Get::Assume-Yes true;' >/etc/apt/apt.conf.d/91yes"]
            if "pip install " in script:
                steps.append("scripts/setup python && python3 -m venv /venv")
                script = f"source /venv/bin/activate\n{script}"
            if "--find-links dist" in script:  # the stage `wheel` has those of a release
                steps.append("/venv/bin/pip wheel --no-deps --wheel-dir dist .")
            # It runs until Ctrl-C.
            until_ready = r"timeout --foreground --preserve-status -s INT 30 \g<0>"
            script = re.sub(r"(?m)^debros dev$", until_ready, script)
            runs = [f"{chroot} run bash -ec {shlex.quote(x)}" for x in [*steps, script]]
            needs = ["scripts/setup chroot", f"{chroot} create", *runs, f"{chroot} remove"]
            yield Stage(name, about, needs, [], limit_per_command=True)
        elif script:
            yield Stage(name, about, ALL, [f"bash -ec {shlex.quote(script)}"])


def plan(seeds: int = 100000, seconds: int = 60, garbage: int = 7200) -> list[Stage]:
    return [
        *suites(),
        *faults(garbage),
        *fuzzers(seconds),
        *extremes(),
        *applications(),
        lost_site(),
        comparisons(),
        *released(),
        *systems(),
        *windows(),
        *wheels(),
        *npm_packages(),
        *artefacts(),
        *manual(),
        *histories(seeds),
        *topics(seeds),
        *whole_nodes(seeds),
    ]
