"""Real nodes on loopback, each with a limit for its memory."""

import asyncio
import contextlib
import os
import shutil
import signal
import subprocess
from collections.abc import Awaitable, Callable
from dataclasses import dataclass
from pathlib import Path

import debros

POLL = 0.05  # seconds
TICKS = os.sysconf("SC_CLK_TCK")
# Settings of the caller must not reach the nodes.
ENVIRONMENT = {
    name: os.environ[name] for name in ("PATH", "LD_LIBRARY_PATH") if name in os.environ
}
# What a client gets while the cluster changes its leader or starts.
PASSING = (
    debros.BusyError,
    debros.NotLeaderError,
    debros.QuorumError,
    debros.TimedOutError,
    debros.UnreachableError,
)


class BenchError(Exception):
    """A program has ended, or a result is wrong."""


@dataclass(frozen=True)
class Setup:
    """What one run uses."""

    program: Path
    old_program: Path | None
    megabytes: int
    memory: int  # MiB for each process
    patience: float  # seconds for each act


async def run(*words: str | Path, **variables: str) -> str:
    """Runs a command to its end, and returns its output."""
    process = await asyncio.create_subprocess_exec(
        *words,
        stdin=subprocess.DEVNULL,
        stdout=subprocess.PIPE,
        stderr=subprocess.PIPE,
        env=ENVIRONMENT | variables,
    )
    try:
        output, errors = await process.communicate()
    finally:
        if process.returncode is None:
            process.kill()
            await process.wait()
    if process.returncode != 0:
        reason = errors.decode(errors="replace").strip()
        raise BenchError(f"a command has ended with {process.returncode}: {reason}")
    return output.decode().strip()


async def again(call: Callable[[], Awaitable[object]], *more: type[debros.Error]) -> None:
    """Repeats a call while it fails with a passing error, or with one of `more`."""
    while True:
        try:
            await call()
            return
        except PASSING + more:
            await asyncio.sleep(POLL)


class Node:
    """A member, over all its starts."""

    def __init__(self, folder: Path, key: Path, setup: Setup) -> None:
        self.folder, self.key, self.setup = folder, key, setup
        self.log = folder.with_suffix(".log")
        self.process: subprocess.Popen[bytes] | None = None
        self.address = self.peer_id = ""
        self._is_stopping = False
        self._earlier_cpu = 0.0

    def limited(self, program: Path) -> list[str | Path]:
        """Returns the words that run a program under RLIMIT_DATA."""
        return ["sh", "-c", f'ulimit -d {self.setup.memory << 10} && exec "$@"', "sh", program]

    async def start(self, program: Path) -> None:
        """Starts the process, and waits until it listens."""
        output = self.folder.with_suffix(".out")
        flags: list[str | Path] = [
            "--data-dir",
            self.folder,
            "--listen",
            "/ip4/127.0.0.1/tcp/0",
        ]
        with output.open("wb") as stdout, self.log.open("ab") as stderr:
            self.process = subprocess.Popen(
                [*self.limited(program), "node", *flags],
                stdin=subprocess.DEVNULL,
                stdout=stdout,
                stderr=stderr,
                env=ENVIRONMENT,
            )
        while not (line := output.read_text()).endswith("\n"):  # "ready ADDRESS"
            await asyncio.sleep(POLL)
        self.address = line.split()[1]
        self.peer_id = self.address.rpartition("/")[2]

    async def stop(self, number: signal.Signals) -> None:
        """Ends the process, if it runs."""
        if self.process is not None:
            self._is_stopping = True
            os.kill(self.process.pid, number)
            while self._end() is None:
                await asyncio.sleep(POLL / 5)
            self._earlier_cpu = self.cpu()
            code = self.process.wait()
            self.process, self._is_stopping = None, False
            if number == signal.SIGTERM and code != 0:
                raise BenchError(f"{self.folder.name} has stopped with {code}")

    def _end(self) -> os.waitid_result | None:
        """Does not collect the process, so /proc still has its CPU time."""
        if self.process is None:
            return None
        return os.waitid(os.P_PID, self.process.pid, os.WEXITED | os.WNOHANG | os.WNOWAIT)

    def check_alive(self) -> None:
        """Fails if the process has ended by itself."""
        if not self._is_stopping and (end := self._end()) is not None:
            kind = "exit code" if end.si_code == os.CLD_EXITED else "signal"
            raise BenchError(f"{self.folder.name} has ended with {kind} {end.si_status}")

    def cpu(self) -> float:
        """Returns the seconds of all its processes up to now."""
        if self.process is None:
            return self._earlier_cpu
        fields = Path(f"/proc/{self.process.pid}/stat").read_text().rpartition(")")[2].split()
        return self._earlier_cpu + (int(fields[11]) + int(fields[12])) / TICKS

    def last_words(self) -> str:
        """Returns the last line of its log."""
        text = self.log.read_text(errors="replace").strip() if self.log.exists() else ""
        return text.rpartition("\n")[2] or "(nothing)"

    def _connect(self) -> debros.Opening:
        """Each question gets a new client, because an older one has moved to the leader."""
        return debros.connect(
            self.address,
            identity=self.key,
            request_timeout=self.setup.patience,
            client_connections=1,
        )

    async def status(self) -> debros.Status:
        """Waits for the status of this member."""
        while True:
            with contextlib.suppress(debros.Error):  # it may not know the cluster yet
                async with self._connect() as client:
                    if (status := await client.status()).node_id == self.peer_id:
                        return status
            await asyncio.sleep(POLL)

    async def metric(self, name: str, **labels: str) -> float:
        """Returns the value of one of its samples."""
        async with self._connect() as client:
            metrics = (await client.metrics()).metrics
        samples = (sample for metric in metrics for sample in metric.samples)
        return next(s.value for s in samples if (s.name, s.labels) == (name, labels))

    async def read(self, namespace: str, sql: str) -> list[tuple[object, ...]]:
        """Returns rows of its own replica."""
        async with self._connect() as client:
            rows = await client.namespace(namespace).execute(sql, level="none")
        return [tuple(row) for row in rows]


class Cluster:
    """Three voters, and a client with the default settings except for its timeout."""

    def __init__(self, folder: Path, setup: Setup) -> None:
        self.folder, self.setup = folder, setup
        self.key = folder / "node1/operator.key"
        self.nodes = [Node(folder / "node1", self.key, setup)]
        self.client: debros.AsyncConnection
        self._is_connected = False

    async def create(self, program: Path) -> None:
        """Starts a new cluster."""
        first = self.nodes[0]
        await run(program, "init", "--data-dir", first.folder)
        await first.start(program)
        self.client = await debros.connect(first.folder, request_timeout=self.setup.patience)
        self._is_connected = True
        for _ in range(2):
            await self.add(program)
        while (await first.status()).voters < len(self.nodes):
            await asyncio.sleep(POLL)

    async def add(self, program: Path) -> Node:
        """Starts one more member."""
        node = Node(self.folder / f"node{len(self.nodes) + 1}", self.key, self.setup)
        await run(program, "join", await self.client.invite(), "--data-dir", node.folder)
        self.nodes.append(node)
        await node.start(program)
        return node

    async def remove(self, node: Node) -> None:
        """Removes a member and its files."""
        await node.stop(signal.SIGKILL)
        await self.client.remove_member(node.peer_id)
        self.nodes.remove(node)
        shutil.rmtree(node.folder)

    async def command(self, *words: str | Path) -> None:
        """Runs a command of the program, which gets no more memory than a node."""
        first = self.nodes[0]
        program = first.limited(self.setup.program)
        await run(*program, *words, "--node", first.folder, TMPDIR=str(self.folder))

    async def leader(self) -> Node:
        """Waits until a member leads."""
        while True:
            leader = (await self.nodes[0].status()).leader
            for node in self.nodes:
                if node.peer_id == leader:
                    return node
            await asyncio.sleep(POLL)

    async def commit_index(self) -> int:
        """Returns the highest one that a member knows."""
        return max([(await node.status()).commit_index for node in self.nodes])

    async def wait_applied(self) -> None:
        """Waits until every member has applied what is committed now."""
        goal = await self.commit_index()
        for node in self.nodes:
            while (await node.status()).applied_index < goal:
                await asyncio.sleep(2 * POLL)

    def check_alive(self) -> None:
        """Fails if a member has ended by itself."""
        for node in self.nodes:
            node.check_alive()

    async def close(self) -> None:
        """Ends all processes."""
        for node in self.nodes:
            await node.stop(signal.SIGKILL)
        if self._is_connected:
            await self.client.close()
