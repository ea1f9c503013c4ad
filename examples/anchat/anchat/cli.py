"""The arguments of `anchat`, and the connection to the cluster."""

import argparse
import asyncio
import os
import signal
import sys
from pathlib import Path

import debros

from . import ChatError, wallet
from .chat import Chat, check_name, init
from .screen import Screen

USAGE = """anchat [CODE]          chat; the first start needs an access code
       anchat send ROOM TEXT  send one message
       anchat init            create the tables, as an admin of the cluster"""


async def connect(code: str | None, node: str | None) -> debros.AsyncConnection:
    """Connects with the key of this user. The first use of a code creates the key."""
    home = Path(os.environ.get("ANCHAT_HOME") or Path.home() / ".config/anchat")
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


async def start(args: argparse.Namespace) -> None:
    """Runs one of the three forms of the command."""
    match args.words:
        case ["init"]:
            async with debros.connect(args.node) as connection:
                await init(connection)
            print("ready; create an access code with: debros ns code anchat writer --uses 20")
        case ["send", room, text]:
            async with await connect(None, args.node) as connection:
                chat = Chat(connection)
                await sign_in(chat, args.name, args.wallet)
                await chat.say(await chat.find(room), text)
        case [] | [_] if args.words != ["send"]:
            code = args.words[0] if args.words else None
            async with await connect(code, args.node) as connection:
                chat = Chat(connection)
                await sign_in(chat, args.name, args.wallet)
                if sys.stdin.isatty():
                    await Screen(chat).run()
        case _:
            raise ChatError(f"these arguments are not valid\nusage: {USAGE}")


def run() -> int | str:
    """Returns the exit code, or an error for sys.exit()."""
    parser = argparse.ArgumentParser(prog="anchat", usage=USAGE)
    parser.add_argument("words", nargs="*", help=argparse.SUPPRESS)
    parser.add_argument("--name", help="your name; the first start asks for it")
    parser.add_argument("--wallet", help="a keypair file of solana-keygen, or an address")
    parser.add_argument("--node", help="the folder or the address of a node")
    try:
        asyncio.run(start(parser.parse_intermixed_args()))
    except (ChatError, debros.Error, OSError) as error:
        return f"anchat: {error}"
    except EOFError:
        return "anchat: the input has ended: use --name NAME, and a file for --wallet"
    except KeyboardInterrupt:
        return 130
    return 0
