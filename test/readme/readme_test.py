#!/usr/bin/env python3
"""Runs what README.md shows, in an empty folder that looks like the tree, and compares the output.

    readme_test.py SOURCE_ROOT BUILD_ROOT

The first block starts the nodes. It goes on in the background, as it would in a terminal of
its own. The C program of docs/start.md must be examples/hello.c.
"""
import os
import re
import signal
import subprocess
import sys
import tempfile
import time

import pages

READY_S = 120


def blocks(text, language):
    return re.findall(r'^```' + language + r'\n(.*?)^```$', text, re.M | re.S)


def split(block):
    """The commands of a console block, and their output."""
    lines = block.splitlines(keepends=True)
    return (''.join(line[2:] for line in lines if line.startswith('$ ')),
            ''.join(line for line in lines if not line.startswith('$ ')))


def start(script, ready, folder):
    """A terminal of its own; returns once it has printed the line `ready`."""
    log = os.path.join(folder, f'log{time.monotonic_ns()}')
    with open(log, 'w', encoding='utf-8') as out:
        process = subprocess.Popen(['bash', '-e', '-c', script], cwd=folder, stdout=out,
                                   stderr=out, stdin=subprocess.DEVNULL, start_new_session=True)
    end = time.monotonic() + READY_S
    while ready not in open(log, encoding='utf-8').read():
        if process.poll() is not None or time.monotonic() > end:
            stop(process)
            sys.exit(f'not ready: {script}\n{open(log, encoding="utf-8").read()}')
        time.sleep(0.1)
    return process


def stop(process):
    try:
        os.killpg(process.pid, signal.SIGTERM)
        process.wait(30)
    except ProcessLookupError:
        pass
    except subprocess.TimeoutExpired:
        os.killpg(process.pid, signal.SIGKILL)


def read(source, name):
    with open(os.path.join(source, name), encoding='utf-8') as file:
        return file.read()


def main(source, build):
    if blocks(read(source, 'docs/start.md'), 'c') != [read(source, 'examples/hello.c')]:
        sys.exit('docs/start.md does not show examples/hello.c as it is')
    nodes, (script, shown) = map(split, blocks(read(source, 'README.md'), 'console'))
    with tempfile.TemporaryDirectory() as folder:
        os.symlink(build, os.path.join(folder, 'build'))
        process = start(*nodes, folder)
        try:
            done = subprocess.run(['bash', '-e', '-c', script], cwd=folder, text=True,
                                  stdin=subprocess.DEVNULL, stdout=subprocess.PIPE,
                                  stderr=subprocess.STDOUT, timeout=READY_S)
        finally:
            stop(process)
    if done.returncode != 0 or done.stdout != shown:
        sys.exit(f'README.md shows:\n{shown}\nexit code {done.returncode}, with:\n{done.stdout}')
    pages.confirm(__file__, [nodes[0], script])


if __name__ == '__main__':
    main(*sys.argv[1:])
