"""Users, rooms and messages: everything that Anchat keeps in the cluster."""

import contextlib
import re
from typing import NamedTuple

import debros

from . import ChatError, wallet

NAMESPACE = "anchat"
LOBBY = "lobby"
BELL = "changed"  # the topic that tells all programs to read again
TEXT_MAX = 4000  # bytes of a message
PAGE = 500  # messages in one query
ATTEMPTS = 100  # to get the next number of a private room
LEFT = -1  # the read mark of a room that the user has left

NEXT = "SELECT coalesce(max(number), 0) + 1 AS next FROM message WHERE room = :room"
SAY = f"""INSERT INTO message(room, number, body)
    SELECT :room, next, :body FROM ({NEXT}) WHERE next = coalesce(:number, next)"""
ROOMS = """SELECT id, (SELECT coalesce(max(number), 0) FROM message WHERE room = id) FROM room
    WHERE id NOT GLOB '*/*' OR id IN (SELECT room FROM guest WHERE peer = ?)"""


class Line(NamedTuple):
    """A message. `text` is None if its seal does not open it, and "" if it was deleted."""

    number: int
    author: str
    time: int
    text: str | None


def is_private(room: str) -> bool:
    """A private room has no flag that a member could change: its id names its seal."""
    return "/" in room


def check_name(name: str) -> str:
    """Returns `name` if it is valid for a user or a room."""
    if not re.fullmatch(r"[A-Za-z0-9_]{1,20}", name):
        raise ChatError(f"'{name}' is not a valid name: use 1 to 20 letters, digits and _")
    return name


class Chat:
    """The chat as one user sees it. refresh() updates the dictionaries."""

    def __init__(self, connection: debros.AsyncConnection) -> None:
        self.db = connection.namespace(NAMESPACE)
        self.me = connection.peer_id
        self.names: dict[str, str] = {}  # by peer id
        self.wallets: dict[str, bytes] = {}  # by peer id; only verified ones
        self.rooms: dict[str, int] = {}  # the number of the last message
        self.marks: dict[str, int] = {}  # the number of the last message that was read

    async def refresh(self) -> None:
        """Reads the rooms and the users. Of two claims of one wallet, the later one counts."""
        rooms = await self.db.execute(ROOMS, (self.me,))
        users = await self.db.execute(
            "SELECT peer, name, wallet, since, signature FROM user ORDER BY since"
        )
        holders = {
            proof[0]: peer
            for peer, name, *proof in users
            if None not in proof and wallet.verify(peer, name, wallet.Proof(*proof))
        }
        self.rooms = {room: last for room, last in rooms}
        self.names = {peer: name for peer, name, *_ in users}
        self.wallets = {peer: key for key, peer in holders.items()}

    async def ring(self) -> None:
        """Tells the others about a change. If this fails, they find it a little later."""
        with contextlib.suppress(debros.Error):
            await self.db.publish(BELL, b"")

    async def register(self, name: str, proof: wallet.Proof | None = None) -> None:
        """Takes a name."""
        if any(n.lower() == name.lower() and p != self.me for p, n in self.names.items()):
            raise ChatError(f"the name {name} belongs to another user: choose another name")
        await self.db.execute(
            "INSERT OR REPLACE INTO user(name, wallet, since, signature) VALUES (?, ?, ?, ?)",
            (check_name(name), *(proof or (None, None, None))),
        )
        await self.ring()

    def name(self, peer: str) -> str:
        """The name of a user, or the peer id of a key without a name."""
        return self.names.get(peer, peer)

    def peer(self, name: str) -> str:
        """The peer id of a user."""
        for peer, known in self.names.items():
            if known.lower() == name.lower():
                return peer
        raise ChatError(f"there is no user '{name}'")

    def label(self, room: str) -> str:
        """What people call a room: lobby, alice/ops or @bob."""
        if not is_private(room):
            return room
        owner, _, seal = room.partition("/")
        if seal.startswith("to-"):
            return "@" + self.name(seal.removeprefix("to-") if owner == self.me else owner)
        return f"{self.name(owner)}/{seal}"

    async def find(self, label: str) -> str:
        """The room with this label. The first use of @NAME creates its room."""
        peer = self.peer(label[1:]) if label.startswith("@") else None
        for room in sorted(self.rooms):
            if self.label(room) == ("@" + self.name(peer) if peer else label):
                return room
        if peer is None:
            raise ChatError(f"there is no room '{label}': see /list, or use /create")
        return await self.create_private(f"to-{peer}", peer)

    async def create_public(self, name: str) -> str:
        """Creates a room for everybody."""
        if not (
            await self.db.execute("INSERT OR IGNORE INTO room VALUES (?)", (name,))
        ).rowcount:
            raise ChatError(f"the room {name} exists already: /join {name}")
        return name

    async def create_private(self, name: str, *guests: str) -> str:
        """Creates a room with its own seal."""
        room = f"{self.me}/{name}"
        if room in self.rooms:
            raise ChatError(f"the room exists already: /join {self.label(room)}")
        with contextlib.suppress(debros.ExistsError):  # from an interrupted attempt
            await self.db.sealed(room).create()
        await self.db.execute("INSERT OR IGNORE INTO room VALUES (?)", (room,))
        await self.invite(room, self.me, *guests)
        return room

    async def invite(self, room: str, *peers: str) -> None:
        """Gives users the key of a private room, and then shows the room to them."""
        await self.db.sealed(room).add(*peers)
        rows = [(peer, room) for peer in peers]
        await self.db.executemany("INSERT OR IGNORE INTO guest VALUES (?, ?)", rows)
        await self.ring()

    async def kick(self, room: str, peer: str) -> None:
        """Removes a guest. Later messages have a new key."""
        with contextlib.suppress(debros.NotFoundError):  # after an interrupted attempt
            await self.db.sealed(room).remove(peer)
        await self.db.execute("DELETE FROM guest WHERE peer = ? AND room = ?", (peer, room))
        await self.ring()

    async def say(self, room: str, text: str) -> None:
        """Appends a message. A sealed one is bound to its number, so nobody can move it."""
        plain = text.encode(errors="replace") or b" "  # an empty message is a deleted one
        if len(plain) > TEXT_MAX:
            raise ChatError(f"a message has at most {TEXT_MAX} bytes, not {len(plain)}")
        for _ in range(ATTEMPTS):
            number, body = None, plain
            if is_private(room):
                number = await self.db.fetch_value(NEXT, {"room": room})
                body = await self.db.sealed(room).seal(plain, place=f"{number} {self.me}")
            done = await self.db.execute(SAY, {"room": room, "number": number, "body": body})
            if done.rowcount == 1:
                await self.ring()
                return
        raise ChatError("the message was not sent, because the room is too busy: try again")

    async def read(self, room: str, after: int, last: int | None = None) -> list[Line]:
        """The next messages, up to `last`, or to the last one that refresh() has seen."""
        rows = await self.db.execute(
            "SELECT number, author, time, body FROM message"
            " WHERE room = ? AND number > ? AND number <= ? ORDER BY number LIMIT ?",
            (room, after, self.rooms[room] if last is None else last, PAGE),
        )
        return [
            Line(number, author, time, await self._open(room, body, f"{number} {author}"))
            for number, author, time, body in rows
        ]

    async def _open(self, room: str, body: bytes, place: str) -> str | None:
        if body and is_private(room):
            try:
                body = await self.db.sealed(room).open(body, place=place)
            except (debros.AuthenticationError, debros.AccessError, debros.NotFoundError):
                return None
        return body.decode(errors="replace")

    async def load_marks(self) -> None:
        """Reads how far this user has read each room."""
        prefix = f"seen/{self.me}/"
        async for entry in self.db.kv.list(prefix):
            with contextlib.suppress(ValueError):  # every writer can change keys
                self.marks[entry.key.decode().removeprefix(prefix)] = int(entry.value)

    async def mark(self, room: str, number: int) -> None:
        """Stores how far this user has read."""
        if self.marks.get(room) != number:
            await self.db.kv.put(f"seen/{self.me}/{room}", str(number))
            self.marks[room] = number

    def unread(self, room: str) -> int:
        """Counts new messages in rooms that the user has joined, or was invited to."""
        mark = self.marks.get(room, 0 if is_private(room) else LEFT)
        return 0 if mark == LEFT else max(0, self.rooms[room] - mark)
