"""The arguments of `anchat`, and the connection to the cluster."""

import argparse
import asyncio
import os
import re
import signal
import sys
from pathlib import Path
from typing import NoReturn

import debros

from . import ChatError, admin, wallet
from .chat import Chat, check_name, is_private
from .contacts import Contacts
from .screen import Screen

USAGE = """anchat [CODE]          chat; the first start needs an access code
       anchat send ROOM TEXT  send one message
       anchat init            create the tables, as an admin of the cluster
       anchat delete user NAME [--messages]  ban a user and free the name, as an admin
       anchat delete message ROOM NUMBER     erase a message, as an admin"""


class Parser(argparse.ArgumentParser):
    """An unknown argument can be an access code, so errors do not repeat secrets."""

    def error(self, message: str) -> NoReturn:
        """Prints the usage and the message, and ends the program."""
        super().error(debros.hide_secrets(message))


def find_home() -> Path:
    """The folder with the key, the access code and the contacts of this user."""
    return Path(os.environ.get("ANCHAT_HOME") or Path.home() / ".config/anchat")


async def connect(code: str | None, node: str | None) -> debros.AsyncConnection:
    """Connects with the key of this user. The first use of a code creates the key."""
    home = find_home()
    key, saved = home / "identity.key", home / "code"
    if code is not None:
        home.mkdir(mode=0o700, parents=True, exist_ok=True)
        try:
            async with debros.connect(code, identity=key):
                saved.touch(mode=0o600)
                saved.write_text(code, "utf-8")  # it has the addresses of the cluster
        except debros.NotFoundError:
            raise ChatError("this is not an access code: see anchat --help") from None
    if not key.exists() or not (node or saved.exists()):
        raise ChatError("ask an admin for an access code, and start with: anchat CODE")
    return await debros.connect(node or saved.read_text("utf-8").strip(), identity=key)


async def sign_in(chat: Chat, name: str | None, wallet_source: str | None) -> None:
    """Registers a new user, a new name, or the signature of a wallet."""
    try:
        await chat.refresh()
    except debros.SqlError as error:
        raise ChatError(f"{error}: an admin must run `anchat init`") from None
    known = chat.names.get(chat.me)
    # The handler of asyncio would not interrupt input().
    handler = signal.signal(signal.SIGINT, signal.default_int_handler)
    name = check_name(name or known or input("your name: ").strip())
    proof = wallet.prove(wallet_source, chat.me, name) if wallet_source else None
    signal.signal(signal.SIGINT, handler)
    if name != known or proof is not None:
        await chat.register(name, proof)


async def send(chat: Chat, label: str, text: str) -> None:
    """Sends one message. A warning comes again until the user has seen it in the chat."""
    contacts = Contacts(find_home() / "contacts.json")
    warnings = contacts.warnings(chat.names)
    room = await chat.find(label)
    if is_private(room):
        name = label.removeprefix("@").partition("/")[0].lower()
        if name in warnings:
            print(f"anchat: {warnings[name]}", file=sys.stderr)
    if not warnings:
        contacts.accept(chat.names)
    await chat.say(room, text)


async def start(args: argparse.Namespace) -> None:
    """Runs one of the forms of the command."""
    words = args.words
    if words and words[0].lstrip().startswith("debros-"):
        words = ["".join(words)]  # the shell has split a code at its line breaks
    match words:
        case ["init"]:
            async with debros.connect(args.node) as connection:
                await admin.init(connection)
            print("ready; create an access code with: debros ns code anchat writer --uses 20")
        case ["delete", "user", name]:
            async with debros.connect(args.node) as connection:
                unnamed = await admin.delete_user(connection, name, messages=args.messages)
            print(f"{name} is banned, and is now called {unnamed}")
        case ["delete", "message", room, number] if re.fullmatch(r"[0-9]{1,18}", number):
            async with debros.connect(args.node) as connection:
                await admin.delete_message(connection, room, int(number))
        case ["send", room, text]:
            async with await connect(None, args.node) as connection:
                chat = Chat(connection)
                await sign_in(chat, args.name, args.wallet)
                await send(chat, room, text)
        case [] | [_] if words not in (["send"], ["delete"]):
            code = words[0] if words else None
            async with await connect(code, args.node) as connection:
                chat = Chat(connection)
                await sign_in(chat, args.name, args.wallet)
                if sys.stdin.isatty():
                    await Screen(chat, Contacts(find_home() / "contacts.json")).run()
        case _:
            raise ChatError(f"these arguments are not valid\nusage: {USAGE}")


def run() -> int | str:
    """Returns the exit code, or an error for sys.exit()."""
    parser = Parser(prog="anchat", usage=USAGE)
    parser.add_argument("words", nargs="*", help=argparse.SUPPRESS)
    parser.add_argument("--name", help="your name; the first start asks for it")
    parser.add_argument("--wallet", help="a keypair file of solana-keygen, or an address")
    parser.add_argument("--node", help="the folder or the address of a node")
    parser.add_argument("--messages", action="store_true", help="also erase all messages")
    try:
        asyncio.run(start(parser.parse_intermixed_args()))
    except (ChatError, debros.Error, OSError) as error:
        return debros.hide_secrets(f"anchat: {error}")
    except EOFError:
        return "anchat: the input has ended: use --name NAME, and a file for --wallet"
    except KeyboardInterrupt:
        return 130
    return 0
