"""A program that uses only what version 0.9.1 had. Do not adapt it to later versions.

client.py FOLDER
"""

import sys

import debros

with debros.connect(sys.argv[1]) as db:
    status = db.status()
_, _, _, _, _, _, _, _, _, _, _, _, _, _, _, _, _, _, _, _, _, _, sqlite, _, _, _ = status
assert sqlite == status[22] == status[-4] == status._asdict()["sqlite_version"] != ""
assert len(status) == len(list(status)) == 26
