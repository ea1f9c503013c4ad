#!/usr/bin/env python3
"""rqlite's API at three nodes: statements, the cluster, files, and unchanged clients."""

import unittest

from rqlite_case import RqliteCase
from rqlite_clients import ClientTests
from rqlite_files import FileTests, OwnNodeTests
from rqlite_seals import SealTests
from rqlite_statements import ClusterTests, StatementTests


class Shared(StatementTests, FileTests, SealTests, ClientTests, ClusterTests, RqliteCase):
    """All of them share one cluster."""


def load_tests(loader: unittest.TestLoader, *_: object) -> unittest.TestSuite:
    return unittest.TestSuite(map(loader.loadTestsFromTestCase, (Shared, OwnNodeTests)))


if __name__ == "__main__":
    unittest.main()
