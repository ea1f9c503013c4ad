"""What the nodes of a cluster use during an act."""

import asyncio
import contextlib
import os
import time
from pathlib import Path

from .cluster import Cluster, Node, again

SAMPLE = 0.05  # seconds between two samples
WRITE = 0.025  # seconds between two writes in the other namespace
OTHER = "other"
BLOCK = 512  # the unit of st_blocks


def disk(node: Node) -> int:
    """Returns the bytes of its files, and of the open ones that have no name any more."""
    blocks = {}  # by inode: a file can be renamed or unlinked during the walk
    for folder, _, names in os.walk(node.folder):
        for name in names:
            with contextlib.suppress(FileNotFoundError):
                file = os.stat(os.path.join(folder, name))
                blocks[file.st_ino] = file.st_blocks
    if (process := node.process) is not None:
        with contextlib.suppress(OSError), os.scandir(f"/proc/{process.pid}/fd") as entries:
            for entry in entries:
                with contextlib.suppress(OSError):
                    file = entry.stat()
                    if file.st_nlink == 0:
                        blocks[file.st_ino] = file.st_blocks
    return BLOCK * sum(blocks.values())


def peak_memory(node: Node) -> int:
    """Returns the most resident bytes since reset_peak_memory(); 0 if it does not run."""
    if (process := node.process) is not None:
        with contextlib.suppress(OSError), open(f"/proc/{process.pid}/status", "rb") as lines:
            for line in lines:
                if line.startswith(b"VmHWM:"):
                    return int(line.split()[1]) << 10
    return 0


def reset_peak_memory(node: Node) -> None:
    """Sets VmHWM to the present size: see clear_refs in proc(5)."""
    if node.process is not None:
        Path(f"/proc/{node.process.pid}/clear_refs").write_text("5")


class Meter:
    """Measures from its creation until stop(), while its two tasks run."""

    def __init__(self, cluster: Cluster, tasks: asyncio.TaskGroup) -> None:
        self.cpu = 0.0
        """Seconds of all nodes."""
        self.memory = 0
        """Bytes of the largest node."""
        self.disk: dict[Node, int] = {}
        """The most bytes that each node had above its own start."""
        self.pause = 0.0
        """Seconds of the longest write in the other namespace."""
        self.writes = 0
        self._cluster = cluster
        self._is_running = True
        self._disk_before = {node: disk(node) for node in cluster.nodes}
        self._cpu_before = sum(node.cpu() for node in cluster.nodes)
        for node in cluster.nodes:
            reset_peak_memory(node)
        self._tasks = [tasks.create_task(self._sample()), tasks.create_task(self._write())]

    async def stop(self) -> None:
        """Waits for the last write, which may be the longest one."""
        self._is_running = False
        await asyncio.wait(self._tasks)
        self._sample_once()
        self.cpu = sum(node.cpu() for node in self._cluster.nodes) - self._cpu_before

    def _sample_once(self) -> None:
        for node in list(self._cluster.nodes):
            self.memory = max(self.memory, peak_memory(node))
            more = disk(node) - self._disk_before.get(node, 0)
            self.disk[node] = max(self.disk.get(node, 0), more)

    async def _sample(self) -> None:
        while self._is_running:
            await asyncio.to_thread(self._sample_once)  # a busy disk must not stop the writer
            await asyncio.sleep(SAMPLE)

    async def _write(self) -> None:
        other = self._cluster.client.namespace(OTHER)
        while self._is_running:
            self.writes += 1
            begin = time.perf_counter()
            await again(lambda: other.execute("UPDATE latest SET n = ?", (self.writes,)))
            self.pause = max(self.pause, time.perf_counter() - begin)
            await asyncio.sleep(WRITE)
