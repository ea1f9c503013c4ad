#!/usr/bin/env python3
"""Makes the Debian package and looks whether all is in it that its service needs.

    deb_test.py SOURCE_ROOT PROGRAM
"""
import glob
import os
import re
import subprocess
import sys
import tempfile


def run(*args):
    done = subprocess.run(args, capture_output=True, text=True, timeout=60, check=False)
    assert done.returncode == 0, f'{args}: {done.returncode}: {done.stdout}{done.stderr}'
    return done.stdout


def main(source, program):
    with tempfile.TemporaryDirectory() as folder:
        run(f'{source}/scripts/package', 'deb', os.path.abspath(program), folder)
        package, = glob.glob(f'{folder}/debros_*.deb')
        root = f'{folder}/root'
        run('dpkg-deb', '-x', package, root)
        version = run(f'{root}/usr/bin/debros', '--version').split()[1]
        assert f'debros_{version}_' in package, package
        with open(f'{root}/lib/systemd/system/debros.service', encoding='utf-8') as file:
            unit = file.read()
        for path in re.findall(r'(?:^ExecStart\w*=| --config )(/\S+)', unit, re.M):
            assert os.path.exists(root + path), f'{path} is not in the package'
        for name in ('alerts.yaml', 'grafana.json', 'openapi.json'):
            assert os.path.exists(f'{root}/usr/share/debros/{name}'), f'{name} is not in the package'
        assert os.path.exists(f'{root}/lib/systemd/system/debros-archive.service')
        assert os.stat(f'{root}/etc/debros/archive.env').st_mode & 0o077 == 0, 'it gets secrets'
        needs = run('dpkg-deb', '-f', package, 'Depends')
        assert 'libjansson4' in needs, needs
        assert 'libraft' not in needs, f'Debian 12 has none that is new enough: {needs}'
        check = f'{root}/usr/bin/debros node --config {root}/etc/debros/node.yaml --check-config'
        run(*check.split())


if __name__ == '__main__':
    main(*sys.argv[1:])
