"""Machines with a delay between them. No packet can leave them.

The slow lines of the tests move in steps of 2 ms. Here each packet arrives when it is due.
"""

import collections
import ctypes
import fcntl
import os
import select
import struct
import threading
import time

import lines
import namespaces
from namespaces import address, ip

MTU = 32000  # fewer packets, so that the thread takes little time from the products
IDLE_SECONDS = 0.2
CLONE_NEWNET = 0x40000000


def isolate() -> None:
    """Moves this process into a new network that has only loopback."""
    if ctypes.CDLL(None, use_errno=True).unshare(CLONE_NEWNET) != 0:
        raise OSError(ctypes.get_errno(), "this system allows no network namespace")
    ip("link", "set", "lo", "up")


class Zones:
    """Machines 1 to `count`. This process is on the first one."""

    def __init__(self, count: int) -> None:
        self.round_trip_s = 0.0
        self.holders = {n: namespaces.hold() for n in range(2, count + 1)}
        self.devices = {n: self.plug(n) for n in range(1, count + 1)}
        self.ending = threading.Event()
        self.thread = threading.Thread(target=self.carry, daemon=True)
        self.thread.start()

    def inside(self, n: int) -> tuple[str, ...]:
        return namespaces.inside_of(self.holders[n]) if n > 1 else ()

    def plug(self, n: int) -> int:
        device, name = os.open("/dev/net/tun", os.O_RDWR), f"zone{n}"
        request = struct.pack("16sH22x", name.encode(), lines.TUN_WITHOUT_HEAD)
        fcntl.ioctl(device, lines.TUNSETIFF, request)
        if n > 1:
            ip("link", "set", name, "netns", self.holders[n].pid)
        ip("addr", "add", f"{address(n)}/24", "dev", name, inside=self.inside(n))
        ip("link", "set", name, "up", "mtu", MTU, inside=self.inside(n))
        ip("link", "set", "lo", "up", inside=self.inside(n))
        return device

    def carry(self) -> None:
        flying: collections.deque[tuple[float, int, bytes]] = collections.deque()
        while not self.ending.is_set():
            pause = max(0, flying[0][0] - time.monotonic()) if flying else IDLE_SECONDS
            for device in select.select(self.devices.values(), [], [], pause)[0]:
                packet = os.read(device, MTU)
                receiver = self.devices.get(packet[19])  # the end of its address
                if packet[0] >> 4 == 4 and receiver is not None:
                    flying.append((time.monotonic() + self.round_trip_s / 2, receiver, packet))
            while flying and flying[0][0] <= time.monotonic():
                os.write(*flying.popleft()[1:])

    def close(self) -> None:
        self.ending.set()
        self.thread.join()
        for device in self.devices.values():
            os.close(device)
        for holder in self.holders.values():
            holder.communicate(timeout=60)
