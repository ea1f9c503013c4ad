#!/usr/bin/env python3
"""Writes one invoice for each order. docs/use/streams.md says how to run it."""

import asyncio
import contextlib

import debros


async def work() -> None:
    """Start as many workers as you like, and kill them at any time."""
    async with debros.connect() as db:
        async for order in db.streams.consume("orders", "billing"):
            # After a conflict, another worker has the order, and nothing was written.
            with contextlib.suppress(debros.ConflictError):
                async with db.transaction() as tx:
                    item = order.payload.decode()
                    tx.execute("INSERT INTO invoice(item) VALUES (?)", (item,))
                    tx.ack(order)


if __name__ == "__main__":
    with contextlib.suppress(KeyboardInterrupt):
        asyncio.run(work())
