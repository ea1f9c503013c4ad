"""Sets the calendar of the programs that a test starts, with libfaketime. Released data has
things that expire: values in the DHT, access codes, dropped namespaces."""

import glob
import os
import subprocess
from unittest import mock

LIBRARY = "faketime/libfaketimeMT.so.1"


def real_time():
    """Unix time. This process can have a changed calendar itself."""
    return int(subprocess.check_output(["date", "+%s"], env={"PATH": os.environ["PATH"]}))


def starting_at(unix_time):
    """A patch of the environment. The calendar of all programs runs on from this time."""
    folders = ("/usr/lib/*", "/usr/lib", "/usr/lib64", "/usr/local/lib")
    libraries = [path for folder in folders for path in glob.glob(f"{folder}/{LIBRARY}")]
    if not libraries:
        raise AssertionError("libfaketime is missing: run scripts/setup test")
    return mock.patch.dict(
        os.environ,
        LD_PRELOAD=libraries[0],
        FAKETIME=f"{int(unix_time) - real_time():+d}",
        FAKETIME_DONT_FAKE_MONOTONIC="1",
        FAKETIME_FORCE_MONOTONIC_FIX="0",  # or timed waits end at once
        # The runtime of the sanitizers need not be the first library.
        ASAN_OPTIONS=os.environ.get("ASAN_OPTIONS", "") + ":verify_asan_link_order=0",
    )
