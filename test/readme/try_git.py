#!/usr/bin/env python3
"""Installs the Python package from this repository by its URL, as it is
committed, and runs a node with it. That builds the library: scripts/soak does it.

    try_git.py
"""
import os
import pathlib
import subprocess
import sys
import tempfile
import venv

ROOT = os.path.realpath(os.path.join(os.path.dirname(__file__), '../..'))
sys.path.append(f'{ROOT}/test/python')
from first_query import first_query  # noqa: E402

URL = f'git+file://{ROOT}'
IN_PYTHON = '''
import debros
with debros.Node("python", create=True) as node:
    print(node.execute("SELECT 'it works'")[0][0])
'''


def run(*args, folder):
    print('>', *args[:4], flush=True)
    # As in a shell of somebody who has no checkout: our own tools come last.
    env = {**os.environ, 'PATH': f'{os.environ["PATH"]}:{ROOT}/.deps/bin'}
    return subprocess.run(args, cwd=folder, env=env, check=True, text=True, timeout=1800,
                          stdout=subprocess.PIPE).stdout.strip()


def main():
    with tempfile.TemporaryDirectory() as folder:
        venv.create(f'{folder}/v', with_pip=True)
        python = f'{folder}/v/bin/python'
        run(python, '-m', 'pip', 'install', '--quiet', URL, folder=folder)
        assert run(python, '-c', IN_PYTHON, folder=folder) == 'it works'
        first_query(pathlib.Path(folder, 'v'))
    print('it works')


if __name__ == '__main__':
    main()
