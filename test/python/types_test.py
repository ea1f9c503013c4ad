#!/usr/bin/env python3
"""The package as type checkers see it: mypy --strict, stubtest, ruff; and a program of a
user, whose mistakes are found.

    types_test.py SOURCE_ROOT BUILD_ROOT
"""
import os
import subprocess
import sys
import tempfile

PROGRAM = '''
import asyncio
import debros

async def main() -> None:
    async with debros.connect("folder", request_timeout=3.0) as db:
        rows: debros.Rows = await db.execute("SELECT ?", (1,), level="weak")
        value: bytes | None = await db.kv.get("a")
        async def count(tx: debros.AsyncTx) -> int:
            return len(await tx.execute("SELECT 1"))
        print(await asyncio.create_task(db.transaction(count)) + 1)
        async for entry in db.kv.list():
            print(entry.key.hex(), rows[0]["a"], value)
        async with db.kv.lock("a", ttl=3.0) as lock:
            print(lock.number + 1, lock.left < 3.0)
        size: int = (await db.backup("copy.db", progress=lambda done, total: done < total)).size
        async for change in db.kv.watch("a"):
            print(change.key.hex(), change.value is None, size)
        async for message in db.subscribe("a.>"):
            print(message.topic.upper())

with debros.Node("folder", create=True, listen=["/ip4/127.0.0.1/tcp/0"]) as node:
    count: int = node.execute("DELETE FROM t").rowcount
    for entry in node.kv.list("a"):
        print(entry.value, count)
asyncio.run(main())
'''
# What pybind11's classes have of their own.
ALLOWED = """debros._native.Connection
debros._native.Feed
debros._native.Feed.__init__
debros._native.Lock
debros._native.Lock.__init__
debros._native.Session
"""
# These are added to the program, and each must be found.
MISTAKES = ['node.execute("SELECT 1", level="strongest")', 'debros.connect("a", timeout=1)',
            'debros.connect("a").open().status().leader.foo', 'node.kv.get(7)',
            'node.transaction(lambda tx: tx.execute("SELECT 1").rowcount).upper()']


def run(tools, *args, cwd, good=True):
    done = subprocess.run([os.path.join(tools, args[0]), *args[1:]], cwd=cwd, text=True,
                          capture_output=True, timeout=120, check=False)
    if (done.returncode == 0) != good:
        sys.exit(f'{args}: {done.returncode}\n{done.stdout}{done.stderr}')


def main(source, build):
    tools = os.path.join(source, '.deps/check/bin')
    if not os.path.exists(os.path.join(tools, 'mypy')):
        sys.exit('mypy is missing: scripts/setup test installs it')
    package = os.path.join(build, 'bindings/python')
    config = os.path.join(source, 'pyproject.toml')
    os.environ['MYPYPATH'] = package
    with tempfile.TemporaryDirectory() as folder:
        cache = ['--cache-dir', os.path.join(build, 'mypy-cache')]
        run(tools, 'mypy', '--config-file', config, *cache, '-p', 'debros', cwd=folder)
        allowed = os.path.join(folder, 'allowed')
        with open(allowed, 'w', encoding='utf-8') as file:
            file.write(ALLOWED)
        run(tools, 'python', '-m', 'mypy.stubtest', 'debros._native', '--mypy-config-file', config,
            '--allowlist', allowed, cwd=folder)
        program = os.path.join(folder, 'program.py')
        with open(program, 'w', encoding='utf-8') as file:
            file.write(PROGRAM)
        run(tools, 'mypy', '--strict', *cache, program, cwd=folder)
        with open(program, 'a', encoding='utf-8') as file:
            file.write('\n'.join(MISTAKES) + '\n')
        done = subprocess.run([os.path.join(tools, 'mypy'), '--strict', *cache, program],
                              cwd=folder, text=True, capture_output=True, timeout=120, check=False)
        found = {line.split(':')[1] for line in done.stdout.splitlines() if ': error:' in line}
        assert len(found) == len(MISTAKES), done.stdout
    generators = [f'scripts/{name}.py' for name in ('generated', 'record_table', 'records', 'settings')]
    run(tools, 'mypy', '--strict', *cache, *generators, cwd=source)
    run(tools, 'ruff', 'check', 'bindings/python', *generators, cwd=source)
    bench = ['bench/compare-sizes', 'bench/sizes']
    run(tools, 'mypy', '--strict', *cache, *bench, cwd=source)
    run(tools, 'ruff', 'check', *bench, cwd=source)
    gossip = 'test/interop/gossip_interop_test.py'
    run(tools, 'mypy', '--strict', '--allow-untyped-calls', '--follow-imports', 'silent', *cache,
        gossip, cwd=source)
    run(tools, 'ruff', 'check', '--ignore', 'D', gossip, cwd=source)
    run(tools, 'ruff', 'format', '--check', 'bindings/python', cwd=source)


if __name__ == '__main__':
    main(*sys.argv[1:])
