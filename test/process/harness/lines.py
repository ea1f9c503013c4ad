"""Machines on slow lines. Not each kernel has netem, so a thread carries their packets."""

import collections
import dataclasses
import fcntl
import os
import random
import select
import struct
import threading
import time

import namespaces
from namespaces import address, ip

TUNSETIFF = 0x400454CA
TUN_WITHOUT_HEAD = 0x1001
MTU = 1500
QUEUE_S = 0.1  # of an uplink; a packet that would wait longer is lost
STEP_S = 0.002


@dataclasses.dataclass(frozen=True)
class Line:
    """The uplink of each machine. It drops larger packets than `mtu` without a word."""

    mbit: float = 1000
    round_trip_s: float = 0
    loss: float = 0
    mtu: int = MTU


class Uplink:
    def __init__(self, n: int) -> None:
        self.holder = namespaces.hold()
        self.device = os.open("/dev/net/tun", os.O_RDWR | os.O_NONBLOCK)
        fcntl.ioctl(self.device, TUNSETIFF, struct.pack("16sH22x", b"line", TUN_WITHOUT_HEAD))
        inside = namespaces.inside_of(self.holder)
        ip("link", "set", "line", "netns", self.holder.pid)
        ip("addr", "add", f"{address(n)}/24", "dev", "line", inside=inside)
        for name in ("lo", "line"):
            ip("link", "set", name, "up", inside=inside)
        self.free_at = 0.0
        self.carried = 0
        self.packets: collections.deque[tuple[float, bytes]] = collections.deque()

    def take(self, line: Line, now: float) -> None:
        for _ in range(1000):
            try:
                packet = os.read(self.device, MTU)
            except BlockingIOError:
                return
            if packet[0] >> 4 != 4 or len(packet) > line.mtu or self.free_at > now + QUEUE_S:
                continue
            self.free_at = max(self.free_at, now) + len(packet) * 8e-6 / line.mbit
            self.carried += len(packet)
            if random.random() >= line.loss:
                self.packets.append((self.free_at + line.round_trip_s / 2, packet))


class Lines:
    """Machines 1 to n. Set `line` at any time. No packet can leave them."""

    def __init__(self, n: int) -> None:
        self.line = Line()
        self.uplinks = {number: Uplink(number) for number in range(1, n + 1)}
        self.ending = threading.Event()
        self.thread = threading.Thread(target=self.carry, daemon=True)
        self.thread.start()

    def inside(self, n: int) -> tuple[str, ...]:
        return namespaces.inside_of(self.uplinks[n].holder)

    def carried(self) -> int:
        return sum(uplink.carried for uplink in self.uplinks.values())

    def carry(self) -> None:
        devices = {uplink.device: uplink for uplink in self.uplinks.values()}
        while not self.ending.is_set():
            time.sleep(STEP_S)
            now = time.monotonic()
            for uplink in devices.values():
                while uplink.packets and uplink.packets[0][0] <= now:
                    packet = uplink.packets.popleft()[1]
                    if receiver := self.uplinks.get(packet[19]):  # the end of its address
                        os.write(receiver.device, packet)
            for device in select.select(devices, [], [], 0)[0]:
                devices[device].take(self.line, now)

    def close(self) -> None:
        self.ending.set()
        self.thread.join()
        for uplink in self.uplinks.values():
            os.close(uplink.device)
            uplink.holder.communicate(timeout=60)
