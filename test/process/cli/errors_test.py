"""What goes wrong has an exit code and words that help."""
import glob
import os
import signal
import socket
import subprocess
import tempfile
import time
import unittest

from harness import DEBROS, ClusterCase, FolderCase, Process, environment, run


class Unreachable(FolderCase):
    def test_no_node_is_named(self):
        self.fails(run("query", "SELECT 1"), 2, "--node", "DEBROS_NODE")

    def test_a_missing_folder(self):
        folder = os.path.join(self.folder, "nowhere")
        self.fails(run("status", "--node", folder), 4, folder, "the folder does not exist")
        self.fails(run("status", "--node", __file__), 4, __file__ + " is not the folder")

    def test_a_node_that_does_not_run(self):
        folder = os.path.join(self.folder, "stopped")
        run("init", "--data-dir", folder)
        self.fails(run("status", "--node", folder), 5, folder, "debros node --data-dir")
        self.assertEqual(self.node(folder).stop(), 0)
        self.fails(run("status", "--node", folder, "--timeout", "3s"), 5, folder,
                   f"is it running? debros node --data-dir {folder}")

    def test_a_folder_without_a_cluster(self):
        folder = os.path.join(self.folder, "empty")
        os.mkdir(folder)
        self.fails(run("node", "--data-dir", folder), 4, "debros init", "debros join")
        self.fails(run("status", "--node", folder), 4, "debros init", "debros join")

    def test_a_folder_with_files_of_the_user(self):
        for name in "tmp", "image", "db":
            folder = os.path.join(self.folder, "project-" + name)
            os.makedirs(os.path.join(folder, name))
            open(os.path.join(folder, name, "notes.txt"), "w").close()
            for _ in range(2):
                self.fails(run("init", "--data-dir", folder), 2, f"/{name} has files")
            open(os.path.join(folder, "cluster.json"), "w").close()  # of another program
            self.fails(run("node", "--data-dir", folder), 2, f"/{name} has files")
            self.assertEqual(os.listdir(os.path.join(folder, name)), ["notes.txt"])

    def test_a_start_deletes_only_its_own_leftovers(self):
        folder = os.path.join(self.folder, "leftovers")
        run("init", "--data-dir", folder)
        os.mkdir(os.path.join(folder, "tmp/lost+found"))
        foreign = ["tmp/node.key", "tmp/backup-2026.db", "tmp/2026.csv", "log/disk.img"]
        own = ["tmp/7", "tmp/frozen-1", "tmp/move-a-shop", f"tmp/backup-{10:016x}",
               f"log/{999:016x}.img"]
        for name in foreign + own:
            open(os.path.join(folder, name), "w").close()
        self.node(folder)
        left = [name for name in foreign + own if os.path.exists(os.path.join(folder, name))]
        self.assertEqual(left, foreign)

    def test_a_missing_key_is_not_made(self):
        folder, key = os.path.join(self.folder, "keyless"), os.path.join(self.folder, "oprator.key")
        run("init", "--data-dir", folder)
        node = self.node(folder)
        address = node.stdout[0].split()[1]
        for command in (["status", "--node", folder], ["status", "--node", address],
                        ["ping", address]):
            self.fails(run(*command, "--identity", key), 4, key)
        self.fails(run("ping", address, DEBROS_IDENTITY=key), 4, key)
        self.assertFalse(os.path.exists(key))
        node.stop()

    def test_a_port_in_use(self):
        folder = os.path.join(self.folder, "port")
        run("init", "--data-dir", folder)
        with socket.create_server(("127.0.0.1", 0)) as taken:
            address = f"/ip4/127.0.0.1/tcp/{taken.getsockname()[1]}"
            done = run("node", "--data-dir", folder, "--listen", address)
            self.fails(done, 5, str(taken.getsockname()[1]))

    def test_a_port_of_the_last_run_in_use(self):
        folder = os.path.join(self.folder, "moved")
        run("init", "--data-dir", folder)
        node = self.node(folder)
        port = int(node.stdout[0].split("/tcp/")[1].split("/")[0])
        node.stop()
        with socket.create_server(("127.0.0.1", port)):
            node = self.node(folder)
            self.assertNotIn(f"/tcp/{port}/", node.stdout[0])
            node.stop()

    def test_a_data_dir_in_use(self):
        folder = os.path.join(self.folder, "twice")
        run("init", "--data-dir", folder)
        node = self.node(folder)
        self.fails(run("node", "--data-dir", folder), 5)
        self.assertEqual(run("query", "SELECT 1", "--node", folder).returncode, 0)
        node.stop()


class PermissionDenied(FolderCase):
    """Files that another user has made, as `sudo debros` does."""

    def setUp(self):
        self.dir = os.path.join(self.folder, "mine")
        run("init", "--data-dir", self.dir)
        self.node(self.dir).stop()
        self.files = [os.path.join(at, name) for at, _, names in os.walk(self.dir)
                      for name in names]
        self.user = ()
        if os.geteuid() == 0:
            os.chmod(self.folder, 0o755)
            for path in (self.dir, *glob.glob(self.dir + "/**", recursive=True)):
                os.chown(path, 65534, 65534)
            self.user = ("setpriv", "--reuid", "65534", "--regid", "65534", "--clear-groups")

    def refuse(self, path):
        """Returns how to allow it again."""
        was = os.stat(path)
        if self.user:
            os.chown(path, 0, 0)
        os.chmod(path, 0o700 if self.user else 0)
        return lambda: (os.chown(path, was.st_uid, was.st_gid), os.chmod(path, was.st_mode))

    def test_a_backup_replaces_no_key_that_it_cannot_read(self):
        self.addCleanup(self.node(self.dir).stop)
        file = os.path.join(self.dir, "other.key")
        self.addCleanup(os.remove, file)
        for size, code in (None, 6), (0, 0), (4096, 0):  # no key has these two sizes
            if size is None:
                self.assertEqual(run("identity", "new", file).returncode, 0)
            else:
                os.chmod(file, 0o600)
                os.truncate(file, size)
            self.refuse(file)
            done = run("backup", "--node", self.dir, file, "--replace", inside=self.user)
            self.assertEqual(done.returncode, code, done.stderr)
            self.assertEqual("may be a key" in done.stderr, code != 0)

    def denied(self, said, path):
        self.assertIn("permission denied: '" + path + "'", said)
        self.assertIn("belongs to ", said)

    def test_each_file_is_named(self):
        self.assertGreater(len(self.files), 7)
        for path in filter(os.path.exists, self.files):  # log/spare finds a use
            allow = self.refuse(path)
            with self.subTest(path=path):
                if path.endswith("operator.key"):
                    done = run("status", "--node", self.dir, inside=self.user)
                elif "/network.db" in path or path.endswith(("/sums", "/runs")):  # a warning
                    node = Process("node", "--data-dir", self.dir, inside=self.user).wait_ready()
                    self.assertEqual(node.stop(), 0)
                    self.denied("".join(node.stderr), path)
                    done = None
                else:
                    done = run("node", "--data-dir", self.dir, inside=self.user, timeout=10)
                if done:
                    self.fails(done, 3)
                    self.denied(done.stderr, path)
            allow()

    def test_a_folder_that_hides_them(self):
        self.addCleanup(self.refuse(self.dir))
        for command in (["status", "--node", self.dir], ["node", "--data-dir", self.dir],
                        ["init", "--data-dir", os.path.join(self.dir, "new")],
                        ["identity", "show", os.path.join(self.dir, "identity.key")]):
            done = run(*command, inside=self.user, timeout=10)
            self.fails(done, 3, f"the folder '{self.dir}' belongs to")


class Silent(unittest.TestCase):
    """Somebody accepts the connection and says nothing."""
    address = "/ip4/127.0.0.1/tcp/{}/p2p/12D3KooWJRNrPw4JM4CSQk1ZZXvAnuv3VHQ67rXajGHWps5WiY4B"

    def setUp(self):
        self.server = socket.create_server(("127.0.0.1", 0))
        self.addCleanup(self.server.close)
        self.status = ("status", "--node", self.address.format(self.server.getsockname()[1]),
                       "--set", "client.connect_timeout=100s")

    def test_the_timeout_ends_it(self):
        began = time.monotonic()
        done = run(*self.status, "--timeout", "500ms")
        self.assertEqual(done.returncode, 5, done.stderr)
        self.assertLess(time.monotonic() - began, 50)

    def test_an_interrupt_ends_it_with_130(self):
        waiting = Process(*self.status)
        self.addCleanup(waiting.kill)
        self.server.settimeout(60)
        self.addCleanup(self.server.accept()[0].close)  # by now it handles signals
        self.assertEqual(waiting.stop(signal.SIGINT), 130)
        self.assertIn("debros: interrupted", "".join(waiting.stderr))


class Refused(ClusterCase):
    nodes = 1

    def test_a_wrong_peer_id(self):
        address = self.cluster.read(1, "peer.info")
        other = os.path.join(self.folder, "other")
        run("init", "--data-dir", other)
        shown = run("identity", "show", os.path.join(other, "identity.key"), "-o", "csv")
        wrong = shown.stdout.split("\r\n")[1].split(",")[0]
        address = address.split("/p2p/")[0] + "/p2p/" + wrong
        key = os.path.join(self.cluster.dir(1), "operator.key")
        self.fails(run("query", "SELECT 1", "--node", address, "--identity", key), 3)
        self.fails(run("ping", address, "--identity", key), 3)

    def test_a_key_of_a_foreign_cluster(self):
        other = os.path.join(self.folder, "foreign")
        run("init", "--data-dir", other)
        key = os.path.join(other, "operator.key")
        address = self.cluster.read(1, "peer.info")
        self.fails(run("query", "SELECT 1", "--node", address, DEBROS_IDENTITY=key), 3, key)

    def test_a_stranger_without_a_key(self):
        address = self.cluster.read(1, "peer.info")
        self.fails(run("query", "SELECT 1", "--node", address), 3)

    def test_ping_and_identify_dial_themselves(self):
        address = self.cluster.read(1, "peer.info")
        key = {"DEBROS_IDENTITY": os.path.join(self.cluster.dir(1), "operator.key")}
        self.assertEqual(run("ping", address, **key).returncode, 0)
        self.assertEqual(run("ping", address).returncode, 0, "a stranger may ping")
        named = ["--node", self.cluster.dir(1)]
        self.assertEqual(run("ping", address.split("/p2p/")[0], *named).returncode, 0)
        self.fails(run("ping", "/ip4/127.0.0.1/tcp/1", *named), 5)
        done = run("identify", address, "-o", "json", **key)
        self.assertEqual(done.returncode, 0, done.stderr)
        self.assertIn("/ipfs/ping/1.0.0", done.stdout)


class Sql(ClusterCase):
    nodes = 1

    def query(self, *args):
        return self.cluster.run(1, "query", *args)

    def test_the_words_are_sqlite_s(self):
        self.fails(self.query("SELECT * FROM nowhere"), 1, "debros: query: ",
                   "no such table: nowhere")
        self.fails(self.query("SELEC 1"), 1, 'near "SELEC": syntax error')

    def test_a_transaction_names_its_statement_and_leaves_nothing(self):
        self.query("CREATE TABLE one(a UNIQUE)")
        script = "INSERT INTO one VALUES (1); -- fine;\nINSERT INTO one VALUES (1);"
        done = self.cluster.run(1, "tx", "-", stdin=script)
        self.fails(done, 1, "debros: tx: ", "statement 2", "UNIQUE constraint failed: one.a")
        self.assertEqual(self.cluster.cell(1, "SELECT count(*) FROM one"), 0)

    def test_the_dump_of_a_damaged_database(self):
        dump = "BEGIN TRANSACTION;\nCREATE TABLE cut(a);\nROLLBACK; -- due to errors\r\n"
        for command in ["tx", "-"], ["sql"]:
            self.fails(self.cluster.run(1, *command, stdin=dump), 1, "could not read")
            for script in dump.split(" --")[0], dump + "SELECT 1;":
                done = self.cluster.run(1, *command, stdin=script)
                self.assertEqual(done.returncode, 0, done.stderr)

    def test_a_result_that_cannot_be_printed(self):
        def to_full_disk(*words):
            shell = ("sh", "-c", 'exec "$@" >/dev/full', "sh")
            return run(*words, "--node", self.cluster.dir(1), inside=shell)

        self.fails(to_full_disk("kv", "add", "job", "2"), 1, "added 2")
        self.fails(to_full_disk("ns", "token", "default", "reader"), 1, "granted the role to")

    def in_shell(self, line, *words):
        """Without libfaketime, whose own file would take the place of a closed one."""
        return run(*words, "--node", self.cluster.dir(1), inside=("sh", "-c", line, "sh"),
                   LD_PRELOAD="")

    def test_a_value_that_cannot_be_printed_is_not_taken(self):
        self.cluster.json(1, "kv", "put", "ticket", "7")
        for stdout in ">&-", "<&- >&-", ">/dev/full":
            done = self.in_shell(f'exec "$@" {stdout}', "kv", "take", "ticket")
            self.fails(done, 1, "writing to stdout")
            self.assertNotIn("took", done.stderr)
        # Only the write shows this.
        line = f'ulimit -f 0; exec "$@" >{self.cluster.folder}/ticket'
        self.fails(self.in_shell(line, "kv", "take", "ticket"), 1, "took and deleted the key")

    def test_a_closed_stdin_is_not_empty(self):
        self.cluster.json(1, "stream", "create", "lines")
        for words in ("sql", "tx -", "load -", "kv put key -", "kv import -", "kv commit -",
                      "pubsub publish topic --lines", "stream append lines --lines"):
            self.fails(self.in_shell('exec "$@" <&-', *words.split()), 1, "cannot read")
        self.assertEqual(self.in_shell('exec "$@" <&-', "sql", "SELECT 1").returncode, 0)

    def test_a_result_for_a_closed_pipe(self):
        def to_closed_pipe(*words):
            reader, writer = os.pipe()
            os.close(reader)
            with open(writer, "wb") as pipe:
                done = subprocess.run([DEBROS, *words, "--node", self.cluster.dir(1)], timeout=30,
                                      env=environment(), stdout=pipe, stderr=subprocess.PIPE)
            self.assertEqual(done.returncode, -signal.SIGPIPE, done.stderr)
            return done.stderr

        self.assertIn(b"added 2", to_closed_pipe("kv", "add", "piped", "2"))
        self.assertEqual(to_closed_pipe("kv", "take", "piped"), b"")
        self.assertEqual(to_closed_pipe("kv", "get", "piped"), b"")

    def test_a_limit_for_files_leaves_no_copy(self):
        self.query("CREATE TABLE IF NOT EXISTS large AS SELECT zeroblob(500000)")
        folder = self.enterContext(tempfile.TemporaryDirectory())
        shell = ("sh", "-c", 'ulimit -f 100; exec "$@"', "sh")
        done = run("dump", "--node", self.cluster.dir(1), inside=shell, TMPDIR=folder)
        self.assertIn(done.returncode, (1, 5), done.stderr)
        self.assertEqual(os.listdir(folder), [])

    def test_a_wrong_number_of_parameters(self):
        self.fails(self.query("SELECT ?, ?", "1"), 2)

    def test_two_statements_in_a_query(self):
        self.fails(self.query("SELECT 1; SELECT 2"), 2, "debros tx")

    def test_a_forbidden_statement(self):
        self.fails(self.query("ATTACH 'x' AS y"), 3)

    def test_an_unknown_namespace(self):
        self.fails(self.query("-n", "nowhere", "SELECT 1"), 4, "nowhere")

    def test_a_namespace_that_exists(self):
        create = ["ns", "create", "twice", "--node", self.cluster.dir(1)]
        self.assertEqual(run(*create).returncode, 0)
        self.fails(run(*create), 6)


class Usage(unittest.TestCase):
    def says(self, args, *words):
        done = run(*args)
        self.assertEqual(done.returncode, 2, done.stderr)
        self.assertTrue(done.stderr.startswith("debros: "), done.stderr)
        for word in words:
            self.assertIn(word, done.stderr)

    def test_slips_get_a_suggestion(self):
        self.says(["qurey", "SELECT 1"], "unknown command qurey", "query")
        self.says(["query", "--tiemout", "3s", "SELECT 1"], "--tiemout", "--timeout")
        self.says(["ns", "crate", "x"], "unknown command crate", "create")
        self.says(["help", "qurey"], "unknown command qurey", "query")
        self.says([], "--help")
        self.says(["node"], "--data-dir")
        self.says(["status", "--node", "/ip4/127.0.0.1/tcp/1"], "/p2p/")
        self.says(["query", "SELECT 1", "--node", ".", "-o", "yaml"], "yaml", "jsonl")
        self.says(["query", "SELECT 1", "--node", ".", "--level", "weekly"], "linearizable")

    def test_words_of_the_parser(self):
        self.says([], "a command is missing: init, invite, join, ")
        self.says(["ns"], "debros: ns: a command is missing: create, list, show, ")
        self.says(["query", "SELECT 1", "--node"], "--node needs a value: DIR|MULTIADDR\n")
        self.says(["node", "--data-dir", "a", "b"], "unknown argument b")
        self.says(["node", "--data-dir", "a", "--listen", "/ip4/127.0.0.1/tcp/0", "b"],
                  "unknown argument b")
        self.says(["dev", "--data-dir", "a", "--nodes", "0"], "--nodes", "range", "100")

    def test_a_command_that_also_runs_alone(self):
        self.says(["invite", "lst"], "unknown command lst: did you mean list?")
        self.says(["invite", "cancel"], "ID is required")
        self.says(["invite", "--ttl"], "--ttl needs a value")
        self.says(["invite", "--ttl", "1h", "list"], "unknown argument --ttl")
        self.says(["invite", "--ttl", "1h", "--list"], "only one of")

    def test_no_flag_before_a_second_command_is_lost(self):
        self.says(["invite", "--node", "a", "list", "--node", "b"], "--node", "received 2")
        later = ["--node", "a", "--set", "client.connect_timeout=1s"]
        self.says(["--set", "no.such=1", "invite", "list", *later], "no.such")

    def test_group_recover_never_recovers_the_cluster(self):
        for group in ("0", "00", "", "x", "-1"):
            self.says(["group", "recover", group, "--data-dir", "a"], f"cannot be '{group}'")

    def test_flags_that_are_none(self):
        self.says(["--nod", "a", "query", "SELECT 1"], "unknown flag --nod", "mean --node?")
        self.says(["query", "SELECT ?", "-x"], "unknown flag -x", "after --")
        self.says(["query", "SELECT ?", "-hello"], "unknown flag -h")
        self.says(["--node"], "debros: a command is missing")
        self.says(["query", "--node="], "SQL")

    def test_values_name_their_flag(self):
        here = ["--node", "."]
        self.says(["query", "SELECT 1", *here, "-t", "5"], "--timeout 5 is not", "such as 30s")
        self.says(["invite", *here, "--ttl", "x"], "--ttl x is not")
        self.says(["query", "SELECT 1", *here, "--freshness", "x"], "--freshness x is not")
        self.says(["query", "SELECT 1", *here, "-o", "jsno"], "did you mean json?")
        self.says(["invite", *here, "--ttl", "1ms"], "--ttl 1ms is not a time from 1s to 7 days")
        self.says(["join", "", "--data-dir", "a"], "the invite is empty")
        self.says(["query", "", *here], "the statement is empty")
        for flag in ("--group", "--replica"):
            self.says(["cluster", "recover", "--data-dir", "a", flag, ""], "value is empty")
        self.says(["kv", "add", "k", str(2**63), *here], "does not fit into 64 bits")
        self.says(["status", "--node", "localhost:4001"], "localhost:4001",
                  "/ip4/127.0.0.1/tcp/4001/p2p/PEER_ID")

    def test_help_is_a_word_as_well(self):
        self.assertEqual(run("help").stdout, run("--help").stdout)
        self.assertEqual(run("help", "ns", "create").stdout,
                         run("ns", "create", "--help").stdout)
        self.assertEqual(run("version").stdout, run("--version").stdout)
        # What holds for all commands stands in one place.
        self.assertIn("Exit codes", run("help").stdout)
        for command in ("node", "status", "dev"):
            shown = run(command, "--help").stdout
            self.assertNotIn("Exit codes", shown)
            self.assertIn("`debros --help` has the environment", shown)

    def test_help_and_version(self):
        for args in (["--help"], ["--version"], ["query", "--help"], ["ns", "--help"]):
            done = run(*args)
            self.assertEqual((done.returncode, done.stderr), (0, ""))
            self.assertIn("debros" if args[0] != "ns" else "create", done.stdout)

    def test_a_wrong_log_level(self):
        """Other programs read the variable too: their words are no reason to do nothing."""
        with tempfile.TemporaryDirectory() as folder:
            for level, says in (("INFO", False), ("warning", False), ("TRACE", False),
                                ("loud", True)):
                done = run("init", "--data-dir", f"{folder}/{level}", LOG_LEVEL=level)
                self.assertEqual(done.returncode, 0, done.stderr)
                self.assertEqual("LOG_LEVEL: 'loud' is ignored" in done.stderr, says)


if __name__ == "__main__":
    unittest.main(verbosity=2)
