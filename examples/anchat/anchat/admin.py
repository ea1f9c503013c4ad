"""What only an admin can do: create the tables, and delete a user or a message."""

import contextlib
import secrets
from pathlib import Path

import debros

from . import ChatError
from .chat import NAMESPACE, Chat

SCHEMA = Path(__file__).with_name("schema.sql").read_text("utf-8").split("\n\n")
# The row stays, so that no other message gets its number.
ERASE = "UPDATE message SET body = x'' WHERE "


async def init(connection: debros.AsyncConnection) -> None:
    """Creates the namespace and its tables. It can run again."""
    if NAMESPACE not in await connection.namespaces():
        await connection.create_namespace(NAMESPACE)
    db = connection.namespace(NAMESPACE)
    async with db.transaction() as transaction:
        for sql in SCHEMA:
            transaction.execute(sql)
    with contextlib.suppress(debros.ExistsError):
        await db.sealed("first").create()  # creates the table of seals, which writers cannot


async def overrule(chat: Chat, trigger: str, sql: str, *params: str | int) -> None:
    """Runs a statement that a trigger forbids. No other write sees that it is missing."""
    [create] = [text for text in SCHEMA if f"IF NOT EXISTS {trigger} " in text]
    async with chat.db.transaction() as transaction:
        transaction.execute(f"DROP TRIGGER {trigger}")
        transaction.execute(sql, params)
        transaction.execute(create)


async def delete_message(connection: debros.AsyncConnection, label: str, number: int) -> None:
    """Erases the text of a message. `label` is lobby, alice/ops, or alice/@bob."""
    chat, room = Chat(connection), label
    await chat.refresh()
    if "/" in label:
        owner, _, seal = label.partition("/")
        seal = f"to-{chat.peer(seal[1:])}" if seal.startswith("@") else seal
        room = f"{chat.peer(owner)}/{seal}"
    where = "room = ? AND number = ?"
    if not await chat.db.execute(f"SELECT 1 FROM message WHERE {where}", (room, number)):
        raise ChatError(f"{label} has no message {number}: see /history --numbers")
    await overrule(chat, "message_update", ERASE + where, room, number)


async def delete_user(connection: debros.AsyncConnection, name: str, *, messages: bool) -> str:
    """Bans a user and frees the name. Returns the name that old messages have now."""
    chat = Chat(connection)
    await chat.refresh()
    peer, unnamed = chat.peer(name), f"deleted_{secrets.token_hex(3)}"
    with contextlib.suppress(debros.NotFoundError):  # the user was banned before
        await connection.revoke(NAMESPACE, peer)
    if messages:
        await overrule(chat, "message_update", ERASE + "author = ?", peer)
    forget = "UPDATE user SET name = ?, wallet = NULL, since = NULL, signature = NULL"
    await overrule(chat, "user_update", f"{forget} WHERE peer = ?", unnamed, peer)
    await chat.ring()
    return unnamed
