# mypy: disable-error-code="no-any-return, redundant-cast"
"""The calls of a seal, for asyncio. The build creates the blocking version."""

from __future__ import annotations

from . import _native
from ._async_kv import Data
from ._reply import Reply
from ._values import SealInfo


class AsyncSeal:
    """The calls that a sealed namespace has in addition to those of a namespace."""

    _native: _native.Connection
    _seal: tuple[str, str]  # the namespace and the seal

    def seal(self, value: Data, *, place: Data) -> Reply[bytes]:
        """Encrypts a parameter of SQL. `place` says where it belongs, such as "card/7"."""
        return self._native.seal(*self._seal, value, place)

    def open(self, value: Data, *, place: Data) -> Reply[bytes]:
        """Decrypts a result of seal(). AuthenticationError: it was changed or moved."""
        return self._native.open(*self._seal, value, place)

    def create(self, *peers: str, owner: bool = False) -> Reply[SealInfo]:
        """Creates the seal for this identity and `peers`. ExistsError: it exists."""
        return self._native.seal_create(*self._seal, peers, owner)

    def add(self, *peers: str, owner: bool = False) -> Reply[SealInfo]:
        """Adds readers. They can also open old values. An `owner` can change the readers."""
        return self._native.seal_add(*self._seal, peers, owner)

    def remove(self, *peers: str) -> Reply[SealInfo]:
        """Removes readers, and gives the others a new key. It takes one second."""
        return self._native.seal_remove(*self._seal, peers)

    def rotate(self) -> Reply[SealInfo]:
        """Gives the same readers a new key. It takes one second."""
        return self._native.seal_rotate(*self._seal)

    def show(self) -> Reply[SealInfo]:
        """Returns the full name, the owners and the readers of the seal."""
        return self._native.seal_show(*self._seal)
