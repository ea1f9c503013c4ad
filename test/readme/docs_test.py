#!/usr/bin/env python3
"""Runs the commands of the pages that explain what a cluster can do, line by line, at one.

    docs_test.py SOURCE_ROOT

What goes on until Ctrl-C does so beside the others.
"""
import os
import re
import subprocess
import sys
import textwrap
import unittest

from harness import ClusterCase
from nodes import eventually

SOURCE = sys.argv[1]
GOES_ON = re.compile(r'debros (pubsub subscribe|kv watch|stream read .*--follow) ')
FILES = {'backup.sh': '#!/bin/sh\n', 'picture.png': 'not really'}


class Docs(ClusterCase):
    nodes = 2

    def setUp(self):
        os.makedirs(os.path.join(self.folder, 'data/dev'), exist_ok=True)
        for name, text in FILES.items():
            path = os.path.join(self.folder, name)
            with open(path, 'w', encoding='utf-8') as file:
                file.write(text)
            os.chmod(path, 0o755)
        for i, name in ((1, 'data/a'), (2, 'data/b'), (1, 'data/dev/node1')):
            if not os.path.exists(os.path.join(self.folder, name)):
                os.symlink(self.cluster.dir(i), os.path.join(self.folder, name))

    def lines(self, page):
        with open(f'{SOURCE}/docs/{page}', encoding='utf-8') as file:
            blocks = re.findall(r'^```sh\n(.*?)^```$', file.read(), re.M | re.S)
        self.assertTrue(blocks)
        return ''.join(blocks).splitlines()

    def start(self, line):
        program = os.path.dirname(os.path.abspath(os.environ['DEBROS']))
        env = {**os.environ, 'PATH': f'{program}:{os.environ["PATH"]}', 'DEBROS_NODE': 'data/a'}
        return subprocess.Popen(['bash', '-e', '-c', line], cwd=self.folder, env=env, text=True,
                                stdin=subprocess.DEVNULL, stdout=subprocess.PIPE,
                                stderr=subprocess.STDOUT)

    def has_dht_peer(self):
        return any(peer['connected'] for peer in self.cluster.json(1, 'dht', 'table'))

    def run_page(self, page):
        """Addresses and peers of the page are those of our other node, and of who writes."""
        address = self.cluster.read(2, 'peer.info').split()[0]
        peer, writer = address.rsplit('/', 1)[1], ''
        going_on = []
        variable = ''
        for line in self.lines(page):
            if re.match(r'\w+=', line):
                variable = line + '\n'
                continue
            line = re.sub(r'/ip4/\S+/p2p/PEER_ID', address, line)
            line = line.replace('/debros/app/PEER_ID', writer).replace('PEER_ID', peer)
            process = self.start(variable + line)
            variable = ''
            self.addCleanup(process.stdout.close)
            self.addCleanup(process.wait)
            self.addCleanup(process.kill)
            if GOES_ON.match(line):
                going_on.append((line, process))
                continue
            said = process.communicate(timeout=300)[0]  # some lines compile C++
            self.assertEqual(process.returncode, 0, f'{line}: {said}')
            writer = (re.findall(r'/debros/app/\w+', said) or [writer])[0]
            if line.startswith('debros disconnect '):  # it was the only other node
                eventually(self.has_dht_peer)
        for line, process in going_on:
            self.assertIsNone(process.poll(), line)

    def test_cpp(self):
        """Its commands compile the examples; the page shows them whole."""
        build = os.path.dirname(os.path.dirname(os.path.abspath(os.environ['DEBROS'])))
        for name, path in (('examples', SOURCE), ('libdebros', SOURCE), ('cpp', SOURCE),
                           ('build', build)):
            target = path if name == 'build' else os.path.join(path, name)
            os.symlink(target, os.path.join(self.folder, name))
        with open(f'{SOURCE}/docs/use/cpp.md', encoding='utf-8') as file:
            page = file.read()
        for language, name in (('c', 'client.c'), ('cpp', 'client.cpp')):
            with open(f'{SOURCE}/examples/{name}', encoding='utf-8') as file:
                is_shown = f'```{language}\n{file.read()}```\n' in page
            self.assertTrue(is_shown, f'docs/use/cpp.md does not show examples/{name} as it is')
        self.run_page('use/cpp.md')

    def test_kv(self):
        self.run_page('use/kv.md')

    def test_load(self):
        self.run_page('use/load.md')

    def test_pubsub(self):
        self.run_page('use/pubsub.md')

    def test_streams(self):
        self.run_page('use/streams.md')
        with open(f'{SOURCE}/docs/use/streams.md', encoding='utf-8') as file:
            [loop] = re.findall(r'^```python\n(.*?)^```$', file.read(), re.M | re.S)
        with open(f'{SOURCE}/examples/streams/worker.py', encoding='utf-8') as file:
            self.assertIn(textwrap.indent(loop, ' ' * 8), file.read())

    def test_seals(self):
        self.run_page('use/seals.md')

    def test_security(self):
        self.run_page('operate/security.md')

    def test_tenants(self):
        self.run_page('operate/tenants.md')

    def test_groups(self):
        self.run_page('operate/groups.md')

    def test_partition_tools(self):
        self.run_page('operate/partitions.md')

    def test_partitions(self):
        self.run_page('use/partitions.md')

    def test_network(self):
        self.run_page('use/network.md')

    def test_sql(self):
        table = 'CREATE TABLE book(title TEXT, year INTEGER)'
        self.assertEqual(self.cluster.run(1, 'query', table).returncode, 0)
        self.run_page('use/sql.md')


if __name__ == '__main__':
    unittest.main(argv=sys.argv[:1])
