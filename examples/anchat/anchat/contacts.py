"""Remembers on this device which key has which name, as ssh does for hosts."""

import contextlib
import json
import os
from pathlib import Path

from . import ChatError

FORMER_MAX = 10_000  # names that nobody has at the moment


class Contacts:
    """The cluster says who has a name. This file notices when its answer changes."""

    def __init__(self, file: Path) -> None:
        self.file = file
        self.keys: dict[str, str] = {}  # peer ids by name in lower case, also by former names
        self.names: dict[str, str] = {}  # by peer id
        try:
            self.keys, self.names = map(dict, json.loads(file.read_text("utf-8")))
        except FileNotFoundError:
            pass
        except (ValueError, TypeError):
            raise ChatError(f"{file} is damaged: restore it, or delete it") from None

    def renamed(self, names: dict[str, str]) -> list[str]:
        """Describes who has changed their name."""
        return [
            f"{self.names[peer]} is now called {name}"
            for peer, name in names.items()
            if self.names.get(peer, name) != name
        ]

    def warnings(self, names: dict[str, str]) -> dict[str, str]:
        """A warning for each name, in lower case, that had another key before."""
        return {
            name.lower(): f"warning: the name {name} has a new key, so this can be another"
            f" person. It was {self.keys[name.lower()]}, and is {peer}"
            for peer, name in names.items()
            if self.keys.get(name.lower(), peer) != peer
        }

    def accept(self, names: dict[str, str]) -> None:
        """Stores the names, after the user has seen what has changed."""
        if names == self.names:
            return
        now = {name.lower(): peer for peer, name in names.items()}
        former = [(name, peer) for name, peer in self.keys.items() if name not in now]
        self.keys, self.names = dict(former[-FORMER_MAX:]) | now, names
        draft = self.file.with_suffix(f".{os.getpid()}")
        with contextlib.suppress(OSError):  # a script can have a read-only folder
            draft.write_text(json.dumps([self.keys, self.names]), "utf-8")
            draft.replace(self.file)
