#!/usr/bin/env python3
"""Peers on stock go-libp2p and rust-libp2p dial a node by QUIC, and are dialed by it.

    libp2p_peers.py BUILD_ROOT [TEST]...      such as: Go.test_we_dial

It builds the peers of libp2p/ into BUILD_ROOT/soak/libp2p, and needs `go` and `cargo`.
"""

import hashlib
import importlib
import json
import os
import subprocess
import sys
import tempfile
import unittest
from pathlib import Path
from typing import Any

ROOT = Path(__file__).resolve().parents[2]
BUILD = Path(sys.argv.pop(1)).resolve()
SOURCES = ROOT / "test/soak/libp2p"
OUT = BUILD / "soak/libp2p"
DEBROS = str(BUILD / "cli/debros")
BUILD_SECONDS = 3600

sys.dont_write_bytecode = True
sys.path.insert(0, str(ROOT / "test/interop"))
interop: Any = importlib.import_module("interop_test")
gossip: Any = importlib.import_module("gossip_interop_test")
interop.DEBROS = DEBROS
eventually, plain, run_json = gossip.eventually, interop.plain, interop.run_json


def multihash(name: str) -> str:
    return "1220" + hashlib.sha256(name.encode()).hexdigest()


class Peer(interop.JsPeer):
    """It takes commands as the peers in JavaScript do."""

    def __init__(self, program: Path) -> None:
        interop.Process.__init__(self, [str(program)])
        ready = self.wait_event("ready")
        self.id, self.addr, self.tag = ready["id"], ready["addrs"][0], 0

    def await_event(self, name: str, **fields: str) -> dict[str, Any]:
        """It may have come before the answer to a command."""
        for event in map(json.loads, self.seen):
            if event["event"] == name and fields.items() <= event.items():
                return dict(event)
        return dict(self.wait_event(name, **fields))


class Cases(unittest.TestCase):
    program: Path
    agent: str

    def start(self, process: Any) -> Any:
        self.addCleanup(process.stop)
        return process

    def setUp(self) -> None:
        folder = tempfile.TemporaryDirectory(prefix="debros-libp2p-")
        self.addCleanup(folder.cleanup)
        self.folder = os.path.join(folder.name, "node")
        interop.run_debros("init", "--data-dir", self.folder)
        flags = [
            "--data-dir",
            self.folder,
            "--open",
            "--listen",
            "/ip4/127.0.0.1/udp/0/quic-v1",
        ]
        self.node = self.start(interop.Process([DEBROS, "node", *flags]))
        self.node.wait_line(lambda line: line.startswith("ready ") or None)
        self.addr = Path(self.folder, "peer.info").read_text("utf-8").strip()
        self.id = self.addr.rsplit("/", 1)[1]
        self.peer = self.start(Peer(self.program))

    def dht(self, *args: str) -> Any:
        """None: not found yet."""
        command = [DEBROS, "dht", *args, "--node", self.folder, "-o", "json"]
        done = subprocess.run(
            command, capture_output=True, timeout=interop.PATIENCE, check=False
        )
        return json.loads(done.stdout) if done.returncode == 0 else None

    def check_identify_and_ping(self) -> None:
        told = self.peer.await_event("identify", peer=self.id)
        self.assertTrue(told["agent"].startswith("debros/"), told)
        self.assertEqual(told["addrs"], [plain(self.addr)])
        self.assertEqual(plain(told["observed"]), plain(self.peer.addr))
        self.peer.await_event("pong", peer=self.id)
        told = run_json("identify", self.peer.addr)
        self.assertEqual(told["id"], self.peer.id)
        self.assertIn(self.agent, told["agent"])
        self.assertGreater(float(run_json("ping", self.peer.addr)["rtt_ms"]), 0)

    def check_dht(self) -> None:
        eventually(lambda: self.peer.id in str(self.dht("table")))
        eventually(lambda: (self.dht("provide", "ours") or {}).get("stored"))
        eventually(lambda: self.peer.ask("providers", multihash("ours"))["result"] == [self.id])
        self.peer.ask("provide", multihash("theirs"))
        eventually(lambda: self.peer.id in str(self.dht("providers", "theirs")))
        self.assertEqual(self.dht("find", self.peer.id)["addrs"], [plain(self.peer.addr)])

    def check_gossipsub(self) -> None:
        flags = ["--raw", "news", "--node", self.folder, "-o", "jsonl"]
        feed = self.start(interop.Process([DEBROS, "pubsub", "subscribe", *flags]))
        eventually(lambda: "subscribed" in str(feed.errors))
        self.peer.ask("subscribe", "")
        eventually(lambda: self.peer.ask("subscribers", "")["result"] == [self.id])
        eventually(lambda: any(row["topics"] for row in gossip.pubsub(self.folder, "peers")))

        def is_heard() -> bool:  # go-libp2p publishes to its mesh, which takes a moment
            self.peer.ask("publish", "first")
            return not feed.lines.empty()

        eventually(is_heard)
        texts = {f"{n} " + "x" * 600 * n for n in range(100)}
        for text in sorted(texts):
            self.peer.ask("publish", text)
            message = feed.wait_line(
                lambda line: None if '"first"' in line else json.loads(line)
            )
            self.assertEqual((message["author"], message["payload"]), (self.peer.id, text))
        gossip.pubsub(self.folder, "publish", "--raw", "news", "y" * 60000)
        self.peer.await_event("message", data="y" * 60000)

    def check_all(self) -> None:
        self.check_identify_and_ping()
        self.check_dht()
        self.check_gossipsub()
        self.assertEqual(self.node.stop(), 0)
        self.assertEqual(
            [line for line in self.node.errors if line and "WARN" in line.upper()], []
        )

    def test_it_dials(self) -> None:
        self.peer.ask("dial", self.addr)
        self.check_all()

    def test_we_dial(self) -> None:
        self.assertEqual(
            run_json("connect", self.peer.addr, "--node", self.folder)["id"], self.peer.id
        )
        self.check_all()

    def test_another_peer_than_the_named_one_is_refused(self) -> None:
        _, said = interop.run_debros("ping", f"{plain(self.peer.addr)}/p2p/{self.id}", code=3)
        self.assertIn(self.peer.id, said)


class Go(Cases):
    program = OUT / "go-peer"
    agent = "go-libp2p"

    @classmethod
    def setUpClass(cls) -> None:
        command = ["go", "build", "-gcflags=all=-N -l -dwarf=false", "-ldflags=-s -w"]
        command += ["-o", str(cls.program), "."]
        subprocess.run(command, cwd=SOURCES / "go", timeout=BUILD_SECONDS, check=True)


class Rust(Cases):
    program = OUT / "target/debug/peer"
    agent = "rust-libp2p"

    @classmethod
    def setUpClass(cls) -> None:
        command = ["cargo", "build", "--locked", "--quiet", "--target-dir", str(OUT / "target")]
        subprocess.run(command, cwd=SOURCES / "rust", timeout=BUILD_SECONDS, check=True)


del Cases

if __name__ == "__main__":
    unittest.main(verbosity=2)
