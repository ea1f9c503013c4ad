"""Homes behind masquerading routers, in the network of namespaces.py.

A namespace of that network becomes the router of a home. Each machine of the home has a
namespace of its own. All homes use the same private addresses.
"""

import shutil
import subprocess

import namespaces
from namespaces import Network, address, ip

NFT = shutil.which("nft") or shutil.which("nft", path="/usr/sbin:/sbin")
RULES = """
flush ruleset
table ip router {{
    chain leaving {{
        type nat hook postrouting priority srcnat
        oifname "eth0" meta l4proto udp masquerade {udp_ports}
        oifname "eth0" masquerade {ports}
    }}
    chain to_router {{
        type filter hook input priority filter
        iifname "eth0" {unsolicited}
    }}
    chain to_home {{
        type filter hook forward priority filter
        iifname "eth0" ct state != established drop
    }}
}}
"""


def rules(keeps_ports: bool, resets: bool, keeps_udp_ports: bool = False) -> str:
    return RULES.format(
        ports="" if keeps_ports else "fully-random",
        udp_ports="" if keeps_ports or keeps_udp_ports else "fully-random",
        unsolicited="meta l4proto tcp reject with tcp reset" if resets else "drop",
    )


def enter() -> None:
    """Like namespaces.enter(). It also skips the test if there can be no routers."""
    namespaces.enter()
    if not NFT:
        raise SystemExit("nft is not installed: run scripts/setup test")
    done = subprocess.run(
        ["unshare", "-n", NFT, "-f", "-"],
        input=rules(keeps_ports=False, resets=True),
        capture_output=True,
        text=True,
        timeout=60,
        check=False,
    )
    if done.returncode != 0:
        namespaces.skip(f"this kernel cannot masquerade: {done.stderr.strip()}")


def private_address(machine: int) -> str:
    return f"192.168.1.{2 + machine}"


class Home:
    """Namespace `n` of the network is its router. The machines have numbers from 0."""

    def __init__(
        self,
        network: Network,
        n: int,
        keeps_ports: bool = True,
        resets: bool = False,
        keeps_udp_ports: bool = False,
    ) -> None:
        self.network, self.n = network, n
        self.router = network.inside(n)
        self.outer = address(n)
        self.holders: list[subprocess.Popen[bytes]] = []
        self.batch(
            self.router,
            "link add lan type bridge",
            "addr add 192.168.1.1/24 dev lan",
            "link set lan up",
        )
        self.run("sh", "-c", "echo 1 >/proc/sys/net/ipv4/ip_forward")
        self.run(str(NFT), "-f", "-", stdin=rules(keeps_ports, resets, keeps_udp_ports))

    def run(self, *words: str, stdin: str = "") -> None:
        subprocess.run([*self.router, *words], input=stdin, text=True, check=True, timeout=60)

    @staticmethod
    def batch(inside: tuple[str, ...], *lines: str) -> None:
        text = "\n".join(lines)
        subprocess.run(
            [*inside, "ip", "-b", "-"], input=text, text=True, check=True, timeout=60
        )

    def add_machine(self) -> tuple[str, ...]:
        """Returns the words before a command that runs on the new machine."""
        machine = len(self.holders)
        holder = namespaces.hold()
        self.holders.append(holder)
        inside = namespaces.inside_of(holder)
        self.batch(
            self.router,
            f"link add port{machine} master lan type veth peer name eth0 netns {holder.pid}",
            f"link set port{machine} up",
        )
        self.batch(
            inside,
            "link set lo up",
            f"addr add {private_address(machine)}/24 dev eth0",
            "link set eth0 up",
            "route add default via 192.168.1.1",
        )
        return inside

    def move(self, outer: str) -> None:
        """The router gets this address. Linux forgets the mappings of the old one."""
        ip("addr", "del", f"{self.outer}/24", "dev", "eth0", inside=self.router)
        self.outer = outer
        ip("addr", "add", f"{outer}/24", "dev", "eth0", inside=self.router)

    def forget(self) -> None:
        """The router loses its mappings, and takes up no connection in its middle."""
        self.run("sh", "-c", "echo 0 >/proc/sys/net/netfilter/nf_conntrack_tcp_loose")
        self.move(self.outer)

    def close(self) -> None:
        for holder in self.holders:
            holder.communicate(timeout=60)
