"""Editors work with Wagtail, and the archiver writes to rclone's S3 server, over TLS. The
server and the leader die in between. Then all three members are lost with their folders.
From the bucket and its key alone, Wagtail works again, with its old key and its sessions.
"""

import os
import shutil
import socket
import subprocess
from contextlib import ExitStack
from datetime import UTC, datetime
from pathlib import Path

import users
from clusters import HOME, OneGroup
from django.db import connections
from faulty_s3 import make_certificate
from harness import Process, run
from nodes import eventually
from wagtail_app import Wagtail

ARCHIVE = "s3://backups/site one", "--key", "archive.key"
OBJECTS = 1100  # a page of a list has 1,000


class Server:
    def __init__(self) -> None:
        os.makedirs("s3/backups")
        self.certificate, self.key = make_certificate(os.getcwd())
        with socket.create_server(("127.0.0.1", 0)) as free:
            self.port = free.getsockname()[1]
        os.environ.update(
            AWS_ENDPOINT_URL=f"https://127.0.0.1:{self.port}",
            AWS_ACCESS_KEY_ID="tester",
            AWS_SECRET_ACCESS_KEY="se/cr+et",
            AWS_SESSION_TOKEN="",
            AWS_REGION="",
            AWS_CA_BUNDLE=self.certificate,
        )
        self.start()

    def start(self) -> None:
        command = [os.environ["RCLONE"], "serve", "s3", "s3", "--config=", "--log-file=s3.log"]
        command += [f"--addr=127.0.0.1:{self.port}", "--auth-key=tester,se/cr+et"]
        command += ["--cert", self.certificate, "--key", self.key]
        self.process = subprocess.Popen(command, env={"HOME": os.getcwd()})
        eventually(self.listens)

    def listens(self) -> bool:
        with socket.socket() as probe:
            return probe.connect_ex(("127.0.0.1", self.port)) == 0

    def kill(self) -> None:
        self.process.kill()
        self.process.wait()


def ok(*words: str) -> str:
    done = run(*words, timeout=600)
    assert done.returncode == 0, f"{words}: {done.stderr}"
    return str(done.stdout + done.stderr)


def count_objects() -> int:
    return sum(path.is_file() for path in Path("s3").rglob("*"))


def work_until_the_loss(cluster: OneGroup, server: Server, app: Wagtail) -> list[int]:
    code = cluster.ok("ns", "code", "*", "admin")
    client = "--node", code, "--identity", "archiver.key"
    archiver = Process("archive", "run", *ARCHIVE, "--every", "100ms", *client)
    crowd = users.Crowd(app)
    try:
        users.disturb(cluster, app, crowd)
        server.kill()
        crowd.go_on()
        server.start()
        for _ in range(OBJECTS):
            if count_objects() < OBJECTS and archiver.process.poll() is None:
                crowd.go_on()
        crowd.end()
        assert count_objects() >= OBJECTS
        now = datetime.now(UTC).isoformat(timespec="milliseconds")
        print(eventually(ok, "archive", "status", *ARCHIVE, "--until", now))
    finally:
        crowd.end()
        archiver.kill()
        print("".join(archiver.stderr[-20:]))
    assert not any(crowd.failures)
    return list(crowd.steps)


def restore(cluster: OneGroup) -> None:
    print(ok("archive", "verify", *ARCHIVE))
    ok("init", "--for-restore", "--data-dir", cluster.dir(HOME))
    for n in cluster.numbers():
        cluster.launch(n, *(("--invite", cluster.ok("invite")) if n != HOME else ()))
        cluster.processes[n].wait_ready()
    eventually(cluster.has_voters)
    print(ok("restore", "--all", "--from", *ARCHIVE, "--node", cluster.dir(HOME)))


def addresses(cluster: OneGroup) -> list[str]:
    return [cluster.read(n, "peer.info").splitlines()[0] for n in cluster.numbers()]


def main(stack: ExitStack) -> None:
    server, cluster = Server(), OneGroup(0)
    stack.callback(server.kill)
    stack.callback(cluster.stop)
    cluster.prepare()
    ok("identity", "new", "archive.key")
    code, key = cluster.ok("ns", "code", cluster.namespace, "admin"), os.path.abspath("app.key")
    ok("query", "-n", cluster.namespace, "--node", code, "--identity", key, "SELECT 1")
    database = users.Database(cluster)
    database.django |= {"HOST": addresses(cluster), "OPTIONS": {"identity": key}}
    app = Wagtail(database)
    steps = work_until_the_loss(cluster, server, app)

    connections.close_all()
    cluster.kill()
    shutil.rmtree(cluster.folder)
    restore(cluster)

    connections["default"].settings_dict["HOST"] = addresses(cluster)
    app.check(steps)
    for user, number in enumerate(steps):
        app.step(user, number)
    app.check([number + 1 for number in steps])
    print(f"Wagtail has all {sum(steps)} pages again, from {count_objects()} objects")


with ExitStack() as cleanups:
    main(cleanups)
