#!/usr/bin/env python3
"""Runs each Python snippet of the pages that main() names, at a node.

    docs_test.py SOURCE_ROOT BUILD_ROOT
"""
import ast
import asyncio
import contextlib
import inspect
import io
import os
import re
import sys
import tempfile

import debros

sys.path.append(os.path.join(os.path.dirname(__file__), '../readme'))
import pages


async def run(source, names):
    """Some snippets go on in the block of `async with debros.connect() as db`."""
    code = compile(source, source, 'exec', ast.PyCF_ALLOW_TOP_LEVEL_AWAIT)
    running = eval(code, names)
    if inspect.isawaitable(running):
        await running


async def run_all(snippets):
    async with debros.connect('data/dev/node1') as db:
        names = {'db': db, 'debros': debros, 'os': os, '__name__': '__main__'}
        for snippet in snippets:
            print('>', snippet.split('\n')[0], flush=True)
            if re.search('await |async ', snippet) and 'asyncio.run' not in snippet:
                await run(snippet, names)
            else:  # whole programs, with a loop of their own
                await asyncio.to_thread(exec, compile(snippet, snippet, 'exec'), {**names})


def main(source, _build):
    snippets = []
    for page in ('docs/use/python.md', 'docs/use/seals.md', 'docs/use/transactions.md',
                 'README.md', 'docs/start.md'):
        with open(os.path.join(source, page), encoding='utf-8') as file:
            snippets += re.findall(r'^```python\n(.*?)^```$', file.read(), re.M | re.S)
    assert len(snippets) > 5
    with tempfile.TemporaryDirectory() as folder, contextlib.chdir(folder):
        with debros.Node('data/dev/node1', create=True, listen=['/ip4/127.0.0.1/tcp/0']) as node:
            with open('data/dev/node1/peer.info', 'w', encoding='utf-8') as file:
                file.write(node.addresses[0] + '\n')
            said = io.StringIO()
            with contextlib.redirect_stdout(said):
                asyncio.run(run_all(snippets))
    for line in ('The Dispossessed 1974', 'Solaris 1961', "b'hello'",
                 "orders.eu.new b'three cups'",
                 "[Row(title='Kindred')]", "b'light/kitchen' b'on'",
                 'statement 1: no such table: nowhere'):
        assert line in said.getvalue(), said.getvalue()
    pages.confirm(__file__, snippets)


if __name__ == '__main__':
    main(*sys.argv[1:])
