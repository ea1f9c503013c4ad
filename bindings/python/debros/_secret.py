"""Secrets as text: join tokens, access codes, keys and HTTP tokens."""

from __future__ import annotations

import base64
import os

from . import _native

Key = str | bytes | os.PathLike[str]
"""A key: the path of a file or pipe, its text, or the content of its file."""

_KEY_FILE_START = b"\x08\x01\x12\x40"


def _utf8(text: str) -> bytes:
    try:
        return text.encode(errors="surrogateescape")  # the bytes of a variable or file name
    except UnicodeEncodeError:
        return text.encode(errors="replace")


def hide_secrets(message: str) -> str:
    """Returns a message with "(not shown)" in the place of each secret."""
    return _native.hide_secrets(_utf8(message)).decode(errors="surrogateescape")


def http_token_peer(token: str) -> str:
    """Returns the peer id of the key that an HTTP token stands for."""
    return _native.http_token_peer(_utf8(token))


class Secret(str):
    """A text that stays out of reprs, and so out of the reports of errors."""

    __slots__ = ()

    def __repr__(self) -> str:
        return repr(hide_secrets(self))


def is_code(text: str) -> bool:
    """Whether the text is an access code, and not the name of a folder."""
    return _native.is_access_code(_utf8(text)) and not os.path.exists(text)


def is_key(text: str) -> bool:
    """Whether the text is a key, and not the name of its file."""
    return _native.is_key_text(_utf8(text))


def path_or_text(key: Key) -> str:
    """Converts a key to what the library takes."""
    given = os.fspath(key)
    if isinstance(given, bytes) and given.startswith(_KEY_FILE_START):
        given = b"debros-key-" + base64.urlsafe_b64encode(given).rstrip(b"=")
    return Secret(os.fsdecode(given))
