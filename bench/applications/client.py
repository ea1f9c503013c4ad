"""One client: python -m applications.client TARGET WORK.

It answers each line with one of JSON. A line is `fill`, `stored`, or the seconds of a turn.
"""

import json
import sys
import time

from .target import Target
from .works import WORKS, Work

FIRST_STEPS = 7  # of the first turn: psycopg prepares a statement at its sixth use


def turn(work: Work, seconds: float, least: int) -> dict[str, float]:
    count, begin = 0, time.monotonic()
    while time.monotonic() < begin + seconds or count < least:
        work.step()
        count += 1
    return {"count": count, "seconds": time.monotonic() - begin}


def main(target: str, name: str) -> None:
    work, least = WORKS[name](Target(**json.loads(target))), FIRST_STEPS
    for line in map(str.strip, sys.stdin):
        if line in ("fill", "stored"):
            answer = getattr(work, line)()
        else:
            answer, least = turn(work, float(line), least), 1
        print(json.dumps(answer), flush=True)


if __name__ == "__main__":
    main(*sys.argv[1:])
