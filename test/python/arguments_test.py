#!/usr/bin/env python3
"""Times, counts and names that the types of C cannot hold. The signatures list them."""

import asyncio
import contextlib
import inspect
import math
import tempfile
import unittest
from collections.abc import Iterator
from typing import Any

import debros

REFUSALS = (ValueError, TypeError, OverflowError, debros.LimitError)
# A cast to 32 bits would make 0 of the last two: in seconds, or in milliseconds.
WRONG_TIMES = (-0.0001, -1, -5, -math.inf, math.nan, -(2**32), -(2**32) / 1000)
WRONG_COUNTS = (-1, -(2**32), 2**64)
NO_LIMIT = {
    ("lock", "wait"): lambda time: time < 0,
    ("ask", "timeout"): lambda time: time == -1,
}


class Arguments(unittest.IsolatedAsyncioTestCase):
    async def asyncSetUp(self) -> None:
        folder = self.enterContext(tempfile.TemporaryDirectory())
        self.node = await self.enterAsyncContext(
            debros.Node(folder, create=True, listen=["/ip4/127.0.0.1/tcp/0"], mdns=False)
        )
        streams = self.node.streams
        await self.node.create_namespace("x")
        await streams.create("x")
        await streams.create_consumer("x", "x")
        await streams.append("x", "")
        self.valid = {
            "sql": "SELECT 1",
            "rows": [()],
            "level": "none",
            "roles": "reader",
            "peer": debros.new_identity(f"{folder}/app.key"),
            "version": await self.node.kv.put("x", "1"),
            "ttl": 60,
            "messages": (await streams.take("x", "x")).messages[0],
        }

    def parameters(self, *types: str) -> Iterator[tuple[Any, str]]:
        for owner in self.node, self.node.kv, self.node.streams, self.node.dht:
            for name, _ in inspect.getmembers(type(owner), inspect.isfunction):
                method = getattr(owner, name)
                for one in inspect.signature(method).parameters.values():
                    if name[0] != "_" and str(one.annotation).removesuffix(" | None") in types:
                        yield method, one.name

    async def call(self, method: Any, **given: Any) -> None:
        """Fills in the other arguments, and does whatever starts the request."""
        args, named = [], {}
        for name, one in inspect.signature(method).parameters.items():
            value = given.get(name, self.valid.get(name, "x"))
            if one.default is one.empty and one.kind is not one.KEYWORD_ONLY:
                args.append(value)
            elif name in given or name == "level":
                named[name] = value
        result = method(*args, **named)
        async with asyncio.timeout(30):
            if hasattr(result, "__aenter__"):
                async with result:
                    return
            await (anext(result, None) if hasattr(result, "__anext__") else result)

    async def refuses(self, method: Any, **given: Any) -> None:
        with self.subTest(method.__name__, given=given), self.assertRaises(REFUSALS):
            await self.call(method, **given)

    async def test_a_negative_time_is_refused(self) -> None:
        found = list(self.parameters("float"))
        self.assertGreater(len(found), 25)
        for method, name in found:
            is_no_limit = NO_LIMIT.get((method.__name__, name), lambda _: False)
            for time in WRONG_TIMES:
                if not is_no_limit(time):
                    await self.refuses(method, **{name: time})

    async def test_a_count_does_not_wrap(self) -> None:
        for method, name in self.parameters("int"):
            for count in WRONG_COUNTS:
                is_valid = name == "delta" or (name == "limit" and count > 0)
                if not is_valid:
                    await self.refuses(method, **{name: count})

    async def test_a_long_time_to_live_is_refused(self) -> None:
        for method, name in self.parameters("float"):
            for time in (2**32, 2**32 + 60, 2**64, math.inf) if name == "ttl" else ():
                await self.refuses(method, ttl=time)

    async def test_these_times_stay_valid(self) -> None:
        await self.node.execute("CREATE TABLE t(a)", freshness=-1)
        for time in 1e-9, 2**32 / 1000, 1e300, math.inf:
            await self.call(self.node.execute, freshness=time)
            await self.call(self.node.subscribe, since=time)
        for time in -1, -5, 1e300, math.inf:
            await self.call(self.node.kv.lock, wait=time)
        async with self.node.subscribe("x") as questions:
            for time in -1, math.inf:
                answer = self.node.ask("x", "", timeout=time)
                await self.node.publish((await questions.receive(30)).reply_to, "yes")
                self.assertEqual((await answer).payload, b"yes")

    async def test_a_short_time_to_live_is_not_for_ever(self) -> None:
        await self.node.kv.put("short", "", ttl=1e-9)
        with contextlib.suppress(AttributeError):  # it has expired
            self.assertIsNotNone((await self.node.kv.entry("short")).ttl)

    async def test_a_lone_surrogate_is_no_key(self) -> None:
        for method, name in self.parameters("Data"):
            for text in "\ud800", "\udc80":
                await self.refuses(method, **{name: text})


if __name__ == "__main__":
    unittest.main()
