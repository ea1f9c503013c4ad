"""The terminal: messages scroll above the line that the user types."""

import asyncio
import contextlib
import os
import re
import sys
import time
from collections import Counter

import debros
from prompt_toolkit import PromptSession
from prompt_toolkit.completion import WordCompleter
from prompt_toolkit.patch_stdout import StdoutProxy

from . import ChatError, layout, wallet
from .chat import BELL, LEFT, LOBBY, Chat, Line, check_name, is_private
from .contacts import Contacts

HISTORY = 20  # messages that a user sees after entering a room
UNREAD_MAX = 200  # the same, if there are more unread ones
POLL_SECONDS = 3.0  # a sender can fail between its write and the bell


def show(head: str, mark: str, text: str) -> None:
    """Prints a text of any length, which can come from other people."""
    columns = os.get_terminal_size(sys.stdin.fileno()).columns or 80
    print("\n".join(layout.rows(head, mark, text, columns)))


def note(text: str) -> None:
    """Prints a line that is not a message."""
    show("     ", "--", debros.hide_secrets(text))


class Screen:
    """The current room, and the commands. The method do_X is the command /X."""

    def __init__(self, chat: Chat, contacts: Contacts) -> None:
        self.chat = chat
        self.contacts = contacts
        self.warnings: dict[str, str] = {}  # of this run, by name in lower case
        self.room = LOBBY
        self.shown: dict[str, int] = {}  # the number of the last message on the screen
        self.earlier: dict[str, int] = {}  # the number before the first one on the screen
        self.day = ""  # of the last message on the screen
        self.present: Counter[str] = Counter()  # programs in the room, by peer id
        self.presence: asyncio.Task[None] | None = None
        self.changed = asyncio.Event()
        self.busy = asyncio.Lock()  # two reads at the same time would show lines twice
        self.commands = {f"/{n[3:]}": getattr(self, n) for n in dir(self) if n[:3] == "do_"}
        self.input: PromptSession[str] = PromptSession(
            self.prompt,
            completer=WordCompleter(self.words, WORD=True),
            complete_while_typing=False,
            erase_when_done=True,
        )

    def prompt(self) -> str:
        """Shows the unread messages of other rooms."""
        chat, here = self.chat, self.chat.label(self.room)
        counts = [(chat.label(room), chat.unread(room)) for room in chat.rooms]
        return "".join(f"[{r} {n}] " for r, n in counts if n and r != here) + f"{here}> "

    def words(self) -> list[str]:
        """The words that Tab completes."""
        chat = self.chat
        return sorted({*self.commands, *chat.names.values(), *map(chat.label, chat.rooms)})

    async def run(self) -> None:
        """Runs until /quit, Ctrl-D or Ctrl-C."""
        with StdoutProxy(sleep_between_writes=0.01) as out, contextlib.redirect_stdout(out):
            await self.chat.load_marks()
            await self.enter(LOBBY)
            jobs = [self.read_commands(), self.listen(), self.follow()]
            tasks = [asyncio.create_task(job) for job in jobs]
            done, others = await asyncio.wait(tasks, return_when=asyncio.FIRST_COMPLETED)
            for task in others:
                task.cancel()
            await asyncio.gather(*tasks, return_exceptions=True)
            done.pop().result()

    async def read_commands(self) -> None:
        """Runs what the user types."""
        while True:
            try:
                for line in (await self.input.prompt_async()).splitlines():
                    async with self.busy:
                        await self.execute(line.strip())
            except (ChatError, debros.Error) as error:
                note(str(error))
            except (EOFError, KeyboardInterrupt):
                return

    async def execute(self, line: str) -> None:
        """Runs a command, or sends a message."""
        word, _, rest = line.partition(" ")
        if word in self.commands:
            await self.chat.refresh()
            name = rest.strip().partition(" ")[0].removeprefix("@").lower()
            if word in ("/msg", "/invite") and name in self.contacts.warnings(self.chat.names):
                await self.catch_up()
                raise ChatError(f"nothing was sent: repeat {word} if you trust the new key")
            await self.commands[word](rest.strip())
        elif word.startswith("/"):
            raise ChatError(f"there is no command {word}: see /help")
        elif line:
            await self.chat.say(self.room, line)

    async def listen(self) -> None:
        """Every event is a reason to read, also the report of a lost message."""
        async with self.chat.db.subscribe(BELL) as bell:
            self.changed.set()
            while await bell.event() is not None:
                self.changed.set()

    async def follow(self) -> None:
        """Keeps the screen up to date, also while nodes fail."""
        problem = ""
        while True:
            timer = asyncio.get_running_loop().call_later(POLL_SECONDS, self.changed.set)
            await self.changed.wait()
            self.changed.clear()
            timer.cancel()
            try:
                async with self.busy:
                    await self.catch_up()
                problem = ""
            except debros.Error as error:
                if problem != error.code:
                    note(f"cannot read new messages: {error}")
                problem = error.code

    async def catch_up(self) -> None:
        """Shows the messages after the last one on the screen."""
        chat = self.chat
        await chat.refresh()
        for text in self.contacts.renamed(chat.names):
            note(text)
        warnings = self.contacts.warnings(chat.names)
        try:
            await self.show_messages()
        finally:  # last, so that messages do not push a warning off the screen
            for text in warnings.values():
                note(text)
            self.warnings |= warnings
            self.contacts.accept(chat.names)
        self.input.app.invalidate()

    async def show_messages(self) -> None:
        """Shows what the last refresh() has found in the current room."""
        chat = self.chat
        for room in self.shown.keys() - chat.rooms.keys():
            del self.shown[room], self.earlier[room]
            note(f"you were removed from {chat.label(room)}")
        # Two users who write to each other at the same moment create two rooms.
        for room in [r for r in chat.rooms if chat.label(r) == chat.label(self.room)]:
            if room not in self.shown:
                self.begin(room)
            while lines := await chat.read(room, after=self.shown[room]):
                for line in lines:
                    self.print(line)
                self.shown[room] = lines[-1].number
            await chat.mark(room, self.shown[room])

    def begin(self, room: str) -> None:
        """Chooses the first message: the first unread one, or an older one."""
        unread = self.chat.unread(room)
        count = max(HISTORY, min(unread, UNREAD_MAX))
        self.shown[room] = self.earlier[room] = max(0, self.chat.rooms[room] - count)
        if self.earlier[room]:
            new = f", {unread - count} of them unread" if unread > count else ""
            note(f"earlier messages: {self.earlier[room]}{new}; /history shows them")

    def print(self, line: Line, *, numbered: bool = False) -> None:
        """Prints a message. A diamond means that a wallet has signed for the name."""
        when = time.localtime(line.time)
        if self.day != (day := time.strftime("%A, %Y-%m-%d", when)):
            self.day = day
            note(day)
        name = self.chat.name(line.author)
        head = f"#{line.number:<4} " if numbered else ""
        head += f"{time.strftime('%H:%M', when)} {name:>10} "
        head += "◆" if line.author in self.chat.wallets else " "
        if not line.text:
            fate = "cannot be opened" if line.text is None else "was deleted"
            note(f"message {line.number} of {name} {fate}")
        elif line.text.startswith("/me "):
            show(head, "*", line.text[4:])
        else:
            show(head, "|", line.text)

    async def enter(self, room: str) -> None:
        """Makes `room` the current room."""
        if self.presence is not None:
            self.presence.cancel()
        self.room, self.shown, self.present = room, {}, Counter()
        self.earlier, self.day = {}, ""
        self.presence = asyncio.create_task(self.watch_presence(room))
        encrypted = ", which is end-to-end encrypted" if is_private(room) else ""
        note(f"you are in {self.chat.label(room)}{encrypted}")
        owner = self.chat.label(room).removeprefix("@").partition("/")[0]
        warning = self.warnings.get(owner.lower()) if is_private(room) else None
        await self.catch_up()
        if warning:
            note(warning)

    async def watch_presence(self, room: str) -> None:
        """Reports who comes and goes. The cluster proves the peer id, but not `member`."""
        db = self.chat.db
        try:
            async with db.subscribe(f"room.{room}", presence=True, member="anchat") as events:
                while (event := await events.event()) is not None:
                    if not isinstance(event, debros.Presence) or event.peer == self.chat.me:
                        continue
                    async with self.busy:
                        if event.peer not in self.chat.names:
                            await self.catch_up()
                    self.present[event.peer] += 1 if event.joined else -1
                    verb = "is here" if event.joined else "has left"
                    note(f"{self.chat.name(event.peer)} {verb}")
        except debros.Error as error:
            note(f"cannot see who is here: {error}")

    def own_room(self) -> str:
        """The current room, if the user can change its guests."""
        if not self.room.startswith(f"{self.chat.me}/") or "/to-" in self.room:
            raise ChatError("this works only in your own room: /create --private NAME")
        return self.room

    async def do_join(self, label: str) -> None:
        """ROOM: Enter a room, such as lobby, alice/ops or @bob."""
        await self.enter(await self.chat.find(label))

    async def do_history(self, text: str) -> None:
        """[--numbers] [COUNT]: Show 20 earlier messages, or the last COUNT."""
        words = text.split()
        count = " ".join(word for word in words if word != "--numbers")
        if not re.fullmatch(r"[0-9]{0,9}", count):
            raise ChatError(f"'{count}' is not a number of messages: use /history 100")
        await self.catch_up()
        if not any((self.shown if count else self.earlier).values()):
            note("there are no earlier messages")
        for room, earlier in self.earlier.items():
            last = self.shown[room] if count else earlier
            after = max(0, last - int(count or HISTORY))
            if after < last:
                note(f"messages {after + 1} to {last} of {self.shown[room]}")
            self.earlier[room], self.day = min(earlier, after), ""
            while lines := await self.chat.read(room, after, last):
                for line in lines:
                    self.print(line, numbered="--numbers" in words)
                after = lines[-1].number
        self.day = ""

    async def do_leave(self, _: str) -> None:
        """Stop counting the messages of this room, and go to the lobby."""
        if "/to-" not in self.room:
            await self.chat.mark(self.room, LEFT)
        await self.enter(LOBBY)

    async def do_create(self, text: str) -> None:
        """[--private] NAME: Create a room."""
        words = text.split()
        name = check_name(" ".join(word for word in words if word != "--private"))
        if "--private" in words:
            await self.enter(await self.chat.create_private(name))
        else:
            await self.enter(await self.chat.create_public(name))

    async def do_invite(self, name: str) -> None:
        """USER: Let a user read your private room, also its history."""
        await self.chat.invite(self.own_room(), self.chat.peer(name))
        await self.do_me(f"has invited {name}")

    async def do_kick(self, name: str) -> None:
        """USER: Remove a user from your private room."""
        await self.chat.kick(self.own_room(), self.chat.peer(name))
        await self.do_me(f"has removed {name}")

    async def do_list(self, _: str) -> None:
        """List the rooms."""
        for room, last in self.chat.rooms.items():
            note(f"{self.chat.label(room):20} {self.chat.unread(room)} unread of {last}")

    async def do_msg(self, text: str) -> None:
        """USER TEXT: Send an encrypted message to one user."""
        name, _, message = text.partition(" ")
        await self.do_join("@" + name.removeprefix("@"))
        if message:
            await self.chat.say(self.room, message)

    async def do_me(self, text: str) -> None:
        """TEXT: Say what you do."""
        await self.chat.say(self.room, f"/me {text}")

    async def do_who(self, _: str) -> None:
        """List who is here. In a private room, list everybody who has its key."""
        peers = here = [self.chat.me, *+self.present]
        if is_private(self.room):
            peers = (await self.chat.db.sealed(self.room).show()).readers
        for peer in peers:
            key = self.chat.wallets.get(peer)
            proof = f" ◆ {wallet.address(key)}" if key else ""
            note(f"{self.chat.name(peer)} {peer}{proof}{'' if peer in here else ' (away)'}")

    async def do_nick(self, name: str) -> None:
        """NAME: Change your name. A wallet must then sign again, with --wallet."""
        await self.chat.register(name)
        note(f"your name is now {name}")

    async def do_help(self, _: str) -> None:
        """List the commands."""
        for word, method in self.commands.items():
            operands, _, effect = (method.__doc__ or "").rpartition(": ")
            note(f"{word + ' ' + operands:29} {effect}")

    async def do_quit(self, _: str) -> None:
        """End the program."""
        raise EOFError
