"""PostgreSQL with TLS: one server, or a primary whose commits wait for one of its standbys."""

import contextlib
import os
import pathlib
import shutil
import signal
import subprocess
import sys
from collections.abc import Iterator, Sequence

from . import common, servers
from .servers import Host

# PostgreSQL refuses to run as root, and its own user may not reach the folder of the build.
DATA_PARENT = "/var/tmp"
AS_USER = ["setpriv", "--reuid=postgres", "--regid=postgres", "--clear-groups"]
SETTINGS = ["ssl=on", "unix_socket_directories=", "shared_buffers=256MB", "wal_keep_size=256MB"]
SERVERS = "SELECT count(*) + 1 FROM pg_stat_replication WHERE sync_state = 'quorum'"


def find(program: str) -> str:
    """The path of a program of the newest version."""
    found = list(pathlib.Path("/usr/lib/postgresql").glob("*/bin/postgres"))
    if not found:
        sys.exit("PostgreSQL is not installed: run scripts/setup postgresql")
    return str(max(found, key=lambda path: float(path.parts[-3])).with_name(program))


def ask(address: str, sql: str) -> str:
    """Runs one statement."""
    command = [find("psql"), "-XAtc", sql, address]
    return subprocess.check_output(
        command, text=True, stderr=subprocess.PIPE, timeout=60
    ).strip()


def address_of(host: str, port: int, database: str = "postgres") -> str:
    """The connection string for libpq."""
    return f"host={host} port={port} user=bench dbname={database} sslmode=require"


@contextlib.contextmanager
def running(hosts: Sequence[Host] = (Host(),)) -> Iterator[tuple[int, list[int]]]:
    """Gives the port of the primary, which is on the first host, and all process ids."""
    ports, pids = servers.free_ports(len(hosts)), []
    primary = address_of(hosts[0].address, ports[0])
    settings = SETTINGS + ["synchronous_standby_names=ANY 1 (*)"] * (len(hosts) > 1)
    user = AS_USER if os.getuid() == 0 else []
    with common.scratch(DATA_PARENT) as folder, contextlib.ExitStack() as stack:
        servers.make_certificate(folder)
        rules = pathlib.Path(folder, "hba.conf")
        rules.write_text("hostssl all,replication bench samenet trust\n")
        settings += [f"hba_file={rules}", f"ssl_cert_file={folder}/cert.pem"]
        settings += [f"ssl_key_file={folder}/key.pem"]
        if user:
            for path in (rules.parent, *rules.parent.iterdir()):
                shutil.chown(path, "postgres")
        for n, (host, port) in enumerate(zip(hosts, ports, strict=True), 1):
            if n == 1:
                create = [find("initdb"), "-U", "bench", "-A", "trust", "-EUTF8", "--no-locale"]
            else:
                create = [find("pg_basebackup"), "-R", "-c", "fast", "-d", primary]
            prefix = [*host.inside, *user, "env", f"HOME={folder}"]
            common.output_of([*prefix, *create, "--no-sync", "-D", n], folder)
            command = [*prefix, find("postgres"), "-D", n, "-h", host.address, "-p", port]
            command += [f"--{setting}" for setting in settings]
            pids.append(stack.enter_context(servers.process(command, folder, signal.SIGQUIT)))
            servers.wait_for("PostgreSQL", lambda: int(ask(primary, SERVERS)) == len(pids))
        yield ports[0], pids
