#!/usr/bin/env python3
"""Makes what released_test.py opens: the data folders of a released version of debros, as a
crash leaves them, with something of each kind in them.

    DEBROS=PROGRAM make.py node FOLDER.tar.xz        one node, as 0.1/ has it
    DEBROS=PROGRAM make.py cluster FOLDER.tar.xz     three members, as 0.4/ has them
    DEBROS=PROGRAM make.py tenants FOLDER.tar.xz     three members with roles, as 0.7/ and 0.8/
    DEBROS=PROGRAM make.py groups FOLDER.tar.xz      the same with groups, as 0.9/ has them
    DEBROS=PROGRAM make.py backup FOLDER.tar.xz      the same and a backup file, as 0.9.1/
"""
import os
import pathlib
import shutil
import signal
import subprocess
import sys
import tarfile
import tempfile
import time

sys.path.insert(0, str(pathlib.Path(__file__).parent.parent / "process/harness"))
import harness  # noqa: E402

STATEMENTS = [
    "CREATE TABLE person(id INTEGER PRIMARY KEY, name TEXT NOT NULL, born TEXT, "
    "height REAL, photo BLOB)",
    "CREATE INDEX person_year ON person(strftime('%Y', born))",
    "INSERT INTO person VALUES(1, 'Ada', '1815-12-10', 1.65, x'00ff'), "
    "(2, 'Grace', '1906-12-09', 1.68, NULL), (3, 'Zoë', NULL, NULL, x'')",
    "CREATE TABLE visit(person INTEGER REFERENCES person ON DELETE CASCADE, "
    "at TEXT DEFAULT (datetime('now', '-1 day')))",
    "INSERT INTO visit(person) VALUES(1), (1), (2)",
    "CREATE VIRTUAL TABLE page USING fts5(title, body)",
    "INSERT INTO page VALUES('Engine', 'notes on the analytical engine')",
    "CREATE TABLE bulk(id INTEGER PRIMARY KEY, data TEXT)",
    "INSERT INTO bulk(data) WITH RECURSIVE n(i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM n "
    "LIMIT 2000) SELECT 'row ' || i FROM n",
    "DELETE FROM bulk WHERE id % 10 <> 0",
]
# An index that later versions refuse, and a constraint that stock SQLite refuses.
OTHERS = {
    "faulty": ["CREATE TABLE event(at TEXT)",
               "CREATE INDEX event_now ON event(datetime('now'))",
               "INSERT INTO event VALUES('2020-01-01')"],
    "clock": ["CREATE TABLE past(at TEXT CHECK (at <= datetime('now')))",
              "INSERT INTO past VALUES('2020-01-01')"],
}


def must(*args):
    done = harness.run(*args)
    if done.returncode != 0:
        sys.exit(f"{args}: {done.stderr}")
    return done.stdout.strip()


def make_node(out):
    with tempfile.TemporaryDirectory() as parent:
        folder = pathlib.Path(parent, "data")
        must("init", "--data-dir", folder)
        node = harness.Process("node", "--data-dir", folder, "--listen",
                               "/ip4/127.0.0.1/tcp/0").wait_ready()
        for sql in STATEMENTS:
            must("query", "--node", folder, sql)
        for name, statements in OTHERS.items():
            must("ns", "create", name, "--node", folder)
            for sql in statements:
                must("query", "--node", folder, "--namespace", name, sql)
        must("dht", "put", "--node", folder, "greeting", "hello", "--ttl", "168h")
        time.sleep(3)  # what is known of the network is written after a second
        node.stop(signal.SIGKILL)
        with tarfile.open(out, "w:xz") as archive:
            archive.add(folder, "data")


SCHEMA = """CREATE TABLE account(id INTEGER PRIMARY KEY AUTOINCREMENT, owner TEXT UNIQUE,
    balance INTEGER CHECK (balance >= 0));
CREATE TABLE history(account INTEGER REFERENCES account, balance INTEGER);
CREATE TRIGGER remember AFTER UPDATE ON account BEGIN
    INSERT INTO history VALUES(old.id, old.balance);
END;
"""
MIGRATIONS = {"001_account.sql": SCHEMA,
              "002_rich.sql": "CREATE VIEW rich AS SELECT owner FROM account "
                              "WHERE balance > 100;\n"}


def fill(cluster, folder):
    """Rows, migrations, keys that expire or do not, and locks."""
    scripts = pathlib.Path(folder, "migrations")
    scripts.mkdir()
    for name, text in MIGRATIONS.items():
        (scripts / name).write_text(text, encoding="utf-8")
    node = cluster.dir(1)
    must("migrate", "--node", node, scripts)
    for owner, balance in (("Ada", 50), ("Grace", 150), ("Zoë", 0)):
        must("query", "--node", node, "INSERT INTO account(owner, balance) VALUES(?, ?)",
             owner, balance)
    must("ns", "create", "shop", "--node", node)
    must("query", "--node", node, "-n", "shop", "CREATE TABLE sold(what TEXT)")
    must("kv", "put", "--node", node, "greeting", "hello")
    must("kv", "put", "--node", node, "--ttl", "1s", "gone", "soon")
    must("kv", "put", "--node", node, "--ttl", "1176h", "lasting", "49 days")
    must("kv", "add", "--node", node, "visits", "41")


def make_cluster(out):
    """After the crash the databases of all members lack what the log has behind the first
    half: entries that were never applied."""
    with tempfile.TemporaryDirectory() as parent:
        folder = pathlib.Path(parent, "data")
        cluster = harness.Cluster(str(folder)).start()
        fill(cluster, parent)
        cluster.stop()
        for n in cluster.numbers():
            shutil.copytree(folder / f"node{n}" / "db", pathlib.Path(parent, f"db{n}"))
        cluster.start()
        holder = harness.Process("kv", "lock", "nightly", "--node", cluster.dir(2), "--",
                                 "sleep", "60")
        time.sleep(1)
        must("query", "--node", cluster.dir(1), "UPDATE account SET balance = balance + 7")
        must("query", "--node", cluster.dir(1), "INSERT INTO account(owner, balance) "
             "SELECT 'Linus', count(*) FROM history")
        must("kv", "add", "--node", cluster.dir(1), "visits", "1")
        for n in cluster.numbers():
            os.kill(cluster.pid(n), signal.SIGKILL)
        holder.kill()
        cluster.stop()
        for n in cluster.numbers():
            shutil.rmtree(folder / f"node{n}" / "db")
            shutil.move(pathlib.Path(parent, f"db{n}"), folder / f"node{n}" / "db")
            os.remove(folder / f"node{n}" / "node.log")
        with tarfile.open(out, "w:xz") as archive:
            archive.add(folder, "data")


# An access code contains addresses. The system gives these ports to no other test.
TENANTS_PORT = 21700
BANK = ["CREATE TABLE counter(n INTEGER)", "INSERT INTO counter VALUES(41)",
        "CREATE TABLE note(id INTEGER PRIMARY KEY, author TEXT DEFAULT (debros_caller()), "
        "body TEXT)"]


def fill_tenants(node, keys):
    """Roles, an access code with a use left, a join token, a seal and a dropped namespace.
    The folder `keys` gets the secrets."""
    ids = {name: must("identity", "new", keys / f"{name}.key")
           for name in ("owner", "web", "revoked", "deputy")}
    must("ns", "create", "--node", node, "bank")
    for sql in BANK:
        must("query", "--node", node, "-n", "bank", sql)
    must("ns", "set", "--node", node, "bank", "max_size=64MiB")
    must("ns", "grant", "--node", node, "bank", "admin", ids["owner"])
    must("ns", "grant", "--node", node, "bank", "writer", ids["web"], "--note", "web server")
    must("ns", "grant", "--node", node, "bank", "writer", ids["revoked"])
    must("ns", "revoke", "--node", node, "bank", ids["revoked"])
    must("ns", "grant", "--node", node, "*", "admin", ids["deputy"])
    code = must("ns", "code", "--node", node, "bank", "reader", "--uses", "2")
    (keys / "code.txt").write_text(code, encoding="utf-8")
    must("query", "--node", code, "--identity", keys / "guest.key", "-n", "bank", "SELECT 1")
    (keys / "token.txt").write_text(must("invite", "--node", node), encoding="utf-8")
    owner = ("--node", node, "--identity", keys / "owner.key", "-n", "bank")
    must("seal", "create", *owner, "cards", ids["web"], ids["revoked"])
    must("kv", "put", *owner, "--seal", "cards", "card/1", "4111")
    must("seal", "remove", *owner, "cards", ids["revoked"])
    must("ns", "create", "--node", node, "old")
    must("query", "--node", node, "-n", "old", "CREATE TABLE kept AS SELECT 'still here' AS x")
    must("ns", "drop", "--node", node, "old", "--yes")
    return owner


def lose_an_admin_key(node, parent, keys):
    """A member that removes itself leaves an admin key that 0.7 does not list."""
    folder = pathlib.Path(parent, "leaver")
    must("join", must("invite", "--node", node), "--data-dir", folder)
    leaver = harness.Process("node", "--data-dir", folder, "--listen",
                             "/ip4/127.0.0.1/tcp/0").wait_ready()
    peer = (folder / "peer.info").read_text(encoding="utf-8").split()[0].rpartition("/")[2]
    must("cluster", "remove", "--node", node, "--identity", folder / "operator.key", peer)
    leaver.kill()
    shutil.copy(folder / "operator.key", keys / "lost.key")


def write_last(node, keys, owner):
    must("query", "--node", node, "UPDATE account SET balance = balance + 7")
    must("query", "--node", node, "INSERT INTO account(owner, balance) "
         "SELECT 'Linus', count(*) FROM history")
    must("kv", "add", "--node", node, "visits", "1")
    must("kv", "put", *owner, "--seal", "cards", "card/2", "5500")
    must("query", "--node", node, "--identity", keys / "web.key", "-n", "bank",
         "INSERT INTO note(body) WITH RECURSIVE n(i) AS (SELECT 1 UNION ALL SELECT i + 1 "
         "FROM n LIMIT 500) SELECT 'note ' || i FROM n")


def make_tenants(out):
    """All members have pages in their WALs. The WALs of node2 and node3 end early, as after
    a power failure: only their logs have the pages of the last writes."""
    with tempfile.TemporaryDirectory() as parent:
        folder = pathlib.Path(parent, "data")
        cluster = harness.Cluster(str(folder), base_port=TENANTS_PORT).start()
        node, keys = cluster.dir(1), folder / "keys"
        keys.mkdir()
        fill(cluster, parent)
        lose_an_admin_key(node, parent, keys)
        cluster.stop()
        cluster.start()
        owner = fill_tenants(node, keys)
        time.sleep(2)  # the followers are idle when their files are copied
        for n in (2, 3):
            shutil.copytree(folder / f"node{n}" / "db", pathlib.Path(parent, f"db{n}"))
        write_last(node, keys, owner)
        for n in cluster.numbers():
            os.kill(cluster.pid(n), signal.SIGKILL)
        cluster.stop()
        for n in (2, 3):
            shutil.rmtree(folder / f"node{n}" / "db")
            shutil.move(pathlib.Path(parent, f"db{n}"), folder / f"node{n}" / "db")
        for n in cluster.numbers():
            os.remove(folder / f"node{n}" / "node.log")
        with tarfile.open(out, "w:xz") as archive:
            archive.add(folder, "data")


# They fall into all four partitions.
SESSIONS = [f"users/{i}/name" for i in range(12)]
LAST_WORDS = "only in the log"


def fill_groups(node: str, keys: pathlib.Path) -> None:
    """Group 1 is born empty. Group 2 has taken a tenant from group 0, and group 3 a partition
    from group 1."""
    must("ns", "create", "--node", node, "own", "--group", "new")
    must("ns", "create", "--node", node, "sessions", "--partitions", "4", "--group", "1")
    must("ns", "set", "--node", node, "*", "replace_after=2h")
    for key in SESSIONS:
        must("kv", "put", "--node", node, "-n", "sessions", "--ttl", "1176h", key, key.upper())
    must("ns", "move", "--node", node, "bank")
    must("ns", "move", "--node", node, "sessions~01")
    listed = must("kv", "get", "--node", node, "-n", "sessions", "-o", "json", *SESSIONS)
    (keys / "sessions.json").write_text(listed, encoding="utf-8")


def databases_have(folder: pathlib.Path, text: str) -> bool:
    return any(text.encode() in path.read_bytes() for path in folder.rglob("db/*"))


def write_backup(out: pathlib.Path) -> None:
    """Of a cluster that is lost: tables, a full-text table and keys."""
    with tempfile.TemporaryDirectory() as parent:
        cluster = harness.Cluster(parent + "/data", nodes=1).start()
        try:
            fill(cluster, parent)
            for sql in STATEMENTS:
                must("query", "--node", cluster.dir(1), sql)
            must("backup", "--node", cluster.dir(1), out)
        finally:
            cluster.stop()


def make_groups(out: str, with_backup: bool = False) -> None:
    """In each group, the pages of the last writes were only in the memory and in the logs."""
    with tempfile.TemporaryDirectory() as parent:
        folder = pathlib.Path(parent, "data")
        cluster = harness.Cluster(str(folder), base_port=TENANTS_PORT).start()
        node, keys = cluster.dir(1), folder / "keys"
        keys.mkdir()
        fill(cluster, parent)
        owner = fill_tenants(node, keys)
        fill_groups(node, keys)
        time.sleep(15)  # the pages of these writes reach the files
        write_last(node, keys, owner)
        for name in ("default", "own", "bank"):
            must("kv", "put", "--node", node, "-n", name, "last", LAST_WORDS)
        for key in SESSIONS:
            must("kv", "put", "--node", node, "-n", "sessions", key + "/last", LAST_WORDS)
        time.sleep(0.3)  # for the third member
        for n in cluster.numbers():
            os.kill(cluster.pid(n), signal.SIGKILL)
        cluster.stop()
        if databases_have(folder, LAST_WORDS) or not databases_have(folder, "USERS/0/NAME"):
            sys.exit("the files have the last writes, or lack the earlier ones: try again")
        for n in cluster.numbers():
            os.remove(folder / f"node{n}" / "node.log")
        if with_backup:
            write_backup(folder / "backup.db")
        # Most of a log is zeros. As holes, they take no time to extract.
        for segment in folder.rglob("log/*"):
            subprocess.run(["fallocate", "--dig-holes", segment], check=True)
        subprocess.run(["tar", "--sparse", "--owner=0", "--group=0", "--numeric-owner", "-cJf",
                        out, "-C", parent, "data"], check=True)


if __name__ == "__main__":
    {"node": make_node, "cluster": make_cluster, "tenants": make_tenants,
     "groups": make_groups,
     "backup": lambda out: make_groups(out, with_backup=True)}[sys.argv[1]](sys.argv[2])
