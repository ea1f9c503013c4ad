#!/usr/bin/env python3
"""Raw topics between the program and js-libp2p peers with default settings.

    gossip_interop_test.py PATH/TO/debros [TEST ...]

With DEBROS_LONG the peers exchange messages for 20 seconds.
"""
import json
import os
import sys
import tempfile
import time
import unittest
from collections.abc import Callable
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path
from typing import Any

import interop_test
from interop_test import PATIENCE, JsPeer, OurNode, Process, run_debros

COUNT = 2000 if os.environ.get('DEBROS_LONG') else 50
TOPIC = 'shop.news/1 *'


def eventually(holds: Callable[[], object]) -> None:
    end = time.monotonic() + PATIENCE
    while not holds():
        if time.monotonic() > end:
            raise AssertionError(f'the condition is still false after {PATIENCE} s')
        time.sleep(0.05)


def pubsub(node: str, *args: str) -> Any:
    return json.loads(run_debros('pubsub', *args, '--node', node, '-o', 'json')[0] or 'null')


def messages(process: Process, count: int) -> list[dict[str, Any]]:
    """All messages of the process, as soon as there are so many."""
    events = [e for e in map(json.loads, process.seen) if e['event'] == 'message']
    while len(events) < count:
        events.append(process.wait_line(json.loads))
    return events


class Gossip(unittest.TestCase):
    def setUp(self) -> None:
        folder = tempfile.TemporaryDirectory(prefix='debros-gossip-')
        self.addCleanup(folder.cleanup)
        self.folder = folder.name

    def peer(self) -> JsPeer:
        peer = JsPeer(script='gossip.mjs')
        self.addCleanup(peer.stop)
        return peer

    def node(self, *options: str) -> OurNode:
        node = OurNode(os.path.join(self.folder, 'node'), *options)
        self.addCleanup(node.stop)
        return node

    def subscribe(self, node: str) -> Process:
        process = Process([interop_test.DEBROS, 'pubsub', 'subscribe', '--raw', TOPIC,
                           '--node', node, '-o', 'jsonl'])
        self.addCleanup(process.stop)
        eventually(lambda: 'subscribed' in str(process.errors))
        return process

    def test_peers_at_three_members_hear_each_other(self) -> None:
        cluster = Process([interop_test.DEBROS, 'dev', '--nodes', '3',
                           '--data-dir', self.folder])
        self.addCleanup(cluster.stop)
        cluster.wait_line(lambda line: line.startswith('ready') or None)
        nodes = [os.path.join(self.folder, f'node{n}') for n in (1, 2, 3)]
        peers = [self.peer() for _ in nodes]
        for node, peer in zip(nodes, peers, strict=True):
            pubsub(node, 'admit', peer.id)
            peer.ask('dial', Path(node, 'peer.info').read_text().split()[0])
            peer.ask('subscribe', TOPIC)
        everybody = [{'topic': TOPIC, 'group': '', 'peers': 3}]
        eventually(lambda: all(pubsub(node, 'topics', '--raw') == everybody for node in nodes))
        eventually(lambda: all(peer.ask('mesh', TOPIC)['result'] for peer in peers))
        ours = self.subscribe(nodes[0])
        texts = ['', 'x' * 65000, *map(str, range(COUNT - 2))]
        with ThreadPoolExecutor() as pool:
            list(pool.map(lambda peer: peer.ask('publish', [TOPIC, texts]), peers))
        sent = [(peer.id, text) for peer in peers for text in texts]
        got = messages(ours, 3 * COUNT)
        self.assertCountEqual([(m['author'], m['payload']) for m in got], sent)
        for node, peer in zip(nodes, peers, strict=True):
            self.assertCountEqual([(m['from'], m['data']) for m in messages(peer, 2 * COUNT)],
                                  [message for message in sent if message[0] != peer.id])
            member = peer.ask('mesh', TOPIC)['result'][0]
            self.assertGreaterEqual(peer.ask('score', member)['result'], 0)
            [row] = pubsub(node, 'peers')
            self.assertIn('js-libp2p', row.pop('agent'))
            self.assertEqual(row, {'id': peer.id, 'topics': 1, 'accepted': COUNT, 'refused': 0,
                                   'dropped': 0})
        for text in ('', 'grüße'):
            pubsub(nodes[1], 'publish', '--raw', TOPIC, text)
            for peer in peers:
                peer.wait_event('message', topic=TOPIC, data=text)

    def test_a_closed_cluster_serves_only_admitted_peers(self) -> None:
        node, peer = self.node(), self.peer()
        self.subscribe(node.folder)
        peer.ask('dial', node.addrs[0])
        eventually(lambda: 'js-libp2p' in run_debros('peers', '--node', node.folder)[0])
        self.assertEqual(pubsub(node.folder, 'peers'), [])
        self.assertEqual(peer.ask('subscribers', TOPIC)['result'], [])
        pubsub(node.folder, 'admit', peer.id)
        peer.ask('dial', node.addrs[0])
        eventually(lambda: peer.ask('subscribers', TOPIC)['result'] == [node.id])
        self.assertIn(peer.id, run_debros('ns', 'show', '_gossip', '--node', node.folder)[0])
        pubsub(node.folder, 'dismiss', peer.id)
        eventually(lambda: peer.ask('subscribers', TOPIC)['result'] == [])

    def test_an_open_cluster_hears_publishers_and_their_neighbours(self) -> None:
        node, near, far = self.node('--open'), self.peer(), self.peer()
        ours = self.subscribe(node.folder)
        near.ask('dial', node.addrs[0])
        eventually(lambda: near.ask('subscribers', TOPIC)['result'])
        near.ask('publish', [TOPIC, ['near']])
        near.ask('subscribe', TOPIC)
        far.ask('dial', near.addrs[0])
        eventually(lambda: near.ask('mesh', TOPIC)['result'] and
                   far.ask('subscribers', TOPIC)['result'])
        far.ask('publish', [TOPIC, ['far']])
        self.assertEqual([(m['author'], m['payload']) for m in messages(ours, 2)],
                         [(near.id, 'near'), (far.id, 'far')])

    def test_a_large_rpc_loses_only_messages_above_the_limit(self) -> None:
        node, peer = self.node('--open'), self.peer()
        ours = self.subscribe(node.folder)
        peer.ask('dial', node.addrs[0])
        eventually(lambda: peer.ask('subscribers', TOPIC)['result'])
        eventually(lambda: peer.ask('batch', [TOPIC, []])['result'])  # its stream is open
        peer.ask('batch', [TOPIC, [60000] * 20 + [1200000] * 2 + [7]])
        peer.ask('publish', [TOPIC, ['after']])
        self.assertEqual([len(m['payload']) for m in messages(ours, 22)],
                         [60000] * 20 + [7, 5])

    def test_it_can_be_turned_off(self) -> None:
        node = self.node('--open', '--set', 'node.disable_gossipsub=true')
        protocols = run_debros('identify', node.addrs[0])[0]
        self.assertIn('/debros/pubsub', protocols)
        self.assertNotIn('meshsub', protocols)


if __name__ == '__main__':
    if len(sys.argv) < 2:
        sys.exit(__doc__)
    interop_test.DEBROS = os.path.abspath(sys.argv.pop(1))
    interop_test.NODE_JS = interop_test.find_node_js()
    unittest.main(verbosity=2)
