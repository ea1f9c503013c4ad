#!/usr/bin/env python3
"""Installs the wheels of dist/ for this Python where nothing else is, and runs a node there.

    scripts/package wheel && test/python/try_wheel.py
"""
import glob
import os
import subprocess
import sys
import tempfile
import venv

PROGRAM = '''
import debros, importlib.metadata, importlib.util
dialects = importlib.metadata.entry_points(group="sqlalchemy.dialects")
assert dialects.names == {"debros", "sqlite.debros"}
assert all(importlib.util.find_spec(dialect.module) for dialect in dialects)
with debros.Node("data", create=True) as node:
    print(node.execute("SELECT 'it works'")[0][0])
with open("/proc/self/maps") as maps:
    for path in {line.split()[-1] for line in maps if ".so" in line}:
        print(path)
'''
# What every system with Python has, besides Python's own.
SYSTEM = ('libc.', 'libm.', 'libgcc_s', 'libstdc++', 'ld-linux', 'libpython', 'libpthread',
          'libdl.', 'librt.', 'libz.', 'libexpat', 'libutil.', 'libssl.', 'libcrypto.',
          'libuuid.', 'libbz2.', 'liblzma.')


def main():
    dist = os.path.join(os.path.dirname(os.path.abspath(__file__)), '../../dist')
    tag = f'cp{sys.version_info.major}{sys.version_info.minor}'
    wheel = max(glob.glob(f'{dist}/debros-*-{tag}-*.whl'), key=os.path.getmtime)
    with tempfile.TemporaryDirectory() as folder:
        venv.create(f'{folder}/v', with_pip=True)
        python = f'{folder}/v/bin/python'
        subprocess.run([python, '-m', 'pip', 'install', '--quiet', '--no-index', wheel], check=True,
                       timeout=120)
        said = subprocess.run([python, '-c', PROGRAM], cwd=folder, check=True, text=True,
                              stdout=subprocess.PIPE, timeout=60).stdout.splitlines()
    assert said[0] == 'it works', said
    strangers = [path for path in said[1:] if folder not in path and '/lib-dynload/' not in path
                 and not os.path.basename(path).startswith(SYSTEM)]
    assert not strangers, f'not in the wheel: {strangers}'
    print(f'{os.path.basename(wheel)}: {os.path.getsize(wheel) / 1e6:.1f} MB, works')


if __name__ == '__main__':
    main()
