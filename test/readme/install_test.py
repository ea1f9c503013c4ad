#!/usr/bin/env python3
"""Installs the build into a folder, runs the program there, and builds others on it.

    install_test.py MESON BUILD_ROOT
"""
import glob
import os
import subprocess
import sys
import tempfile

PROGRAMS = {
    'hello.c': '#include <debros.h>\n#include <stdio.h>\n'
               'int main(void) { return puts(debros_version()) < 0; }\n',
    'hello.cpp': '#include <debros/debros.hpp>\n#include <iostream>\n'
                 'int main() { std::cout << debros::Value("cpp ").as<std::string>()'
                 ' << debros_version() << "\\n"; }\n',
    'CMakeLists.txt': 'cmake_minimum_required(VERSION 3.13)\nproject(hello C CXX)\n'
                      'find_package(debros 0.1 REQUIRED)\n'
                      'add_executable(hello hello.c)\nadd_executable(hellopp hello.cpp)\n'
                      'target_link_libraries(hello debros::debros)\n'
                      'target_link_libraries(hellopp debros::debros)\n',
}


def run(*args, **more):
    done = subprocess.run(args, capture_output=True, text=True, timeout=120, check=False,
                          stdin=subprocess.DEVNULL, **more)
    assert done.returncode == 0, f'{args}: {done.returncode}: {done.stdout}{done.stderr}'
    return done.stdout


def with_pkg_config(top, folder, version):
    packages = os.path.dirname(glob.glob(f'{top}/**/debros.pc', recursive=True)[0])
    # No other package is needed, and none is found.
    flags = run('pkg-config', f'--define-variable=prefix={top}', '--cflags', '--libs', 'debros',
                env={**os.environ, 'PKG_CONFIG_LIBDIR': packages, 'PKG_CONFIG_PATH': ''}).split()
    library = os.path.dirname(glob.glob(f'{top}/**/libdebros.so', recursive=True)[0])
    run('cc', 'hello.c', *flags, '-o', 'with_pkg_config', cwd=folder)
    said = run(f'{folder}/with_pkg_config', env={**os.environ, 'LD_LIBRARY_PATH': library})
    assert said == version + '\n', said


def with_cmake(top, folder, version):
    run('cmake', '-S', folder, '-B', f'{folder}/b', f'-DCMAKE_PREFIX_PATH={top}')
    run('cmake', '--build', f'{folder}/b')
    assert run(f'{folder}/b/hello') == version + '\n'
    assert run(f'{folder}/b/hellopp') == 'cpp ' + version + '\n'


def main(meson, build):
    os.environ.pop('LD_LIBRARY_PATH', None)  # the build's own, of `meson test`
    with tempfile.TemporaryDirectory() as folder:
        run(meson, 'install', '-C', build, '--no-rebuild', '--destdir', f'{folder}/root')
        program = glob.glob(f'{folder}/root/**/bin/debros', recursive=True)[0]
        # It is not where it was built for: all of its ways are relative.
        top = os.path.dirname(os.path.dirname(program))
        assert f'{top}/' in run('ldd', program), 'the program finds another library'
        version = run(program, '--version').split()[1]
        for name, text in PROGRAMS.items():
            with open(f'{folder}/{name}', 'w', encoding='utf-8') as file:
                file.write(text)
        with_pkg_config(top, folder, version)
        with_cmake(top, folder, version)


if __name__ == '__main__':
    main(*sys.argv[1:])
