"""Adds up Meson's test logs and ends with `N passed, N failed`.

    test-summary.py [--phases FILE SECONDS] BUILD_FOLDER...

Before that: how long the tests of each suite took, the slowest ones, and the phases of
scripts/test, which has run for SECONDS. Then a part of the output of failed tests, because a
CI may keep only the end of its log. Exits with 1 when a test failed, when a folder has no
log (it did not build), or when all tests of a suite were skipped.
"""
import collections
import json
import os
import re
import sys

PASSED = {'OK', 'EXPECTEDFAIL'}
SLOWEST = 10
SHOWN_FAILURES = 3
SHOWN_LINES = 30
REPORT = re.compile(r'^(FAIL|ERROR): |^ *not ok |^\[  ERROR   \]|Sanitizer: |^Fatal ')

Test = collections.namedtuple('Test', 'folder suite name result seconds output')


def tests_of(folder):
    """The tests that ran there; none without a log."""
    try:
        with open(os.path.join(folder, 'meson-logs', 'testlog.json'), encoding='utf-8') as log:
            found = [json.loads(line) for line in log if line.strip()]
    except FileNotFoundError:
        return []
    return [test_of(folder, one) for one in found]


def test_of(folder, one):
    """Meson names it `project:suite+another suite / name`, where it has a suite."""
    suites, _, name = one['name'].rpartition(' / ')
    suite = suites.rpartition(':')[2].split('+')[0]
    output = (one.get('stdout') or '') + (one.get('stderr') or '')
    return Test(folder, suite or 'none', name, one['result'], one.get('duration') or 0, output)


def print_times(tests):
    """A line for each suite, a column for each folder; then the slowest tests."""
    folders = list(dict.fromkeys(test.folder for test in tests))
    seconds = collections.Counter()
    for test in tests:
        seconds[test.suite, test.folder] += test.seconds
    print('seconds     ' + ''.join(f'{folder:>16}' for folder in folders))
    for suite in sorted({test.suite for test in tests}):
        print(f'{suite:12}' + ''.join(f'{seconds[suite, folder]:16.1f}' for folder in folders))
    print('\nthe slowest')
    for test in sorted(tests, key=lambda test: -test.seconds)[:SLOWEST]:
        print(f'{test.seconds:8.1f}  {test.folder}: {test.name}')
    print()


def print_phases(path, seconds):
    """Each line of the file has the seconds of the clock, of user and of system, and a name."""
    print(' seconds  processor  phase')
    with open(path, encoding='utf-8') as phases:
        for line in phases:
            *times, name = line.strip().split(maxsplit=3)
            clock, user, system = (float(time.replace(',', '.')) for time in times)
            print(f'{clock:8.0f} {user + system:10.0f}  {name}')
    print(f'{seconds:>8} {"":10}  all\n')


def print_failures(tests):
    """A report begins with its cause. Without one, the cause is at the end."""
    for test in [x for x in tests if x.result not in {*PASSED, 'SKIP'}][:SHOWN_FAILURES]:
        lines = test.output.splitlines()
        reports = (i for i, line in enumerate(lines) if REPORT.search(line))
        first = max(next(reports, len(lines) - SHOWN_LINES + 1) - 1, 0)
        print(f'from {test.name}:')
        for line in lines[first:first + SHOWN_LINES]:
            print('   ', line[:200])
        print()


def main(words):
    phases, folders = (words[1:3], words[3:]) if words[0] == '--phases' else ([], words)
    tests = []
    failed = 0
    for folder in folders:
        found = tests_of(folder)
        tests += found
        if not found:
            print(f'{folder}: no test ran')
            failed += 1
    if tests:
        print_times(tests)
    if phases:
        print_phases(*phases)
    print_failures(tests)
    for test in tests:
        if test.result not in PASSED:
            result = 'skipped' if test.result == 'SKIP' else test.result
            print(f'{test.folder}: {result}: {test.name}')
    passed = sum(test.result in PASSED for test in tests)
    skipped = sum(test.result == 'SKIP' for test in tests)
    failed += len(tests) - passed - skipped
    suites = {(test.folder, test.suite) for test in tests}
    ran = {(test.folder, test.suite) for test in tests if test.result != 'SKIP'}
    for folder, suite in sorted(suites - ran):
        print(f'{folder}: no test of the suite {suite} could run')
        failed += 1
    if skipped:
        print(f'{skipped} skipped: this system does not allow them')
    print(f'{passed} passed, {failed} failed')
    return 1 if failed or not passed else 0


if __name__ == '__main__':
    sys.exit(main(sys.argv[1:]))
