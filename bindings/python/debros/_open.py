"""Opens connections: connect() and Node(), with `with` or `async with`."""

from __future__ import annotations

import atexit
import contextlib
import os
import weakref
from collections.abc import Callable, Generator, Sequence
from pathlib import Path
from types import TracebackType
from typing import Any, Unpack

from . import _log, _native
from ._async import AsyncConnection
from ._blocking import Connection
from ._errors import AccessError, ExistsError, InvalidError, NotFoundError, UnreachableError
from ._loop import OnLoop
from ._secret import Key, Secret, hide_secrets, is_code, is_key, path_or_text
from ._settings import CONNECT_TIMEOUT, ClientSettings, NodeSettings
from ._threads import uses_gevent
from ._values import Recovery

Folder = str | os.PathLike[str]

_MARGIN = 3.0
"""A start waits this much longer than connect_timeout, whose error gives the reason."""

# Connections that are still open when the interpreter ends are closed before.
_open: weakref.WeakSet[_native.Connection] = weakref.WeakSet()


atexit.register(lambda: _native.close_all(list(_open)))
if hasattr(os, "register_at_fork"):
    os.register_at_fork(after_in_child=_native.forked)


def _with_blocking_calls(settings: dict[str, Any]) -> _native.Connection:
    if not uses_gevent():
        return _native.Connection(settings, None)
    from ._gevent import OnHub  # noqa: PLC0415  gevent is optional

    return OnHub(settings)


class Opening:
    """Opens a connection: `with` returns a blocking one, `async with` one for asyncio.

    Without a block, `await` it or call open(), and later close() the result.
    """

    def __init__(
        self, settings: Callable[[], dict[str, Any]], where: str, patience: float
    ) -> None:
        self._settings = settings
        self._where = hide_secrets(where)
        self._patience = patience
        self._opened: Connection | None = None
        self._async_opened: AsyncConnection | None = None

    def open(self) -> Connection:
        """Opens a connection with blocking calls."""
        native = _with_blocking_calls(self._logged())
        _open.add(native)
        try:
            native.start(self._patience)
        except BaseException as error:
            native.close()
            raise self._explain(error) from None
        return Connection(native)

    async def _open_async(self) -> AsyncConnection:
        native = OnLoop(self._logged())
        _open.add(native)
        try:
            await native.start(self._patience)
        except BaseException as error:
            native.close()
            raise self._explain(error) from None
        return AsyncConnection(native)

    def _logged(self) -> dict[str, Any]:
        return {"log_level": _log.wanted_level(), **self._settings()}

    def _explain(self, error: BaseException) -> BaseException:
        if isinstance(error, UnreachableError | AccessError):
            return type(error)(f"connecting to {self._where}: {error}")
        return error

    def __await__(self) -> Generator[Any, None, AsyncConnection]:
        return self._open_async().__await__()

    def __enter__(self) -> Connection:
        self._opened = self.open()
        return self._opened

    def __exit__(
        self,
        kind: type[BaseException] | None,
        error: BaseException | None,
        trace: TracebackType | None,
    ) -> None:
        if self._opened is not None:
            self._opened.close()

    async def __aenter__(self) -> AsyncConnection:
        self._async_opened = await self._open_async()
        return self._async_opened

    async def __aexit__(
        self,
        kind: type[BaseException] | None,
        error: BaseException | None,
        trace: TracebackType | None,
    ) -> None:
        if self._async_opened is not None:
            await self._async_opened.close()


def find_node(folder: Path) -> tuple[str, str]:
    """Returns the address of the node in `folder`, and a key that it accepts."""
    name = hide_secrets(str(folder))
    if not os.path.isdir(folder) and name != str(folder):  # an OSError would show it
        raise NotFoundError(f"there is no folder {name}: name that of a node, or an address")
    try:
        address = (folder / "peer.info").read_text(encoding="utf-8").split("\n")[0]
    except (FileNotFoundError, NotADirectoryError):
        address = ""
    if not address:
        raise NotFoundError(
            f"no node runs in {folder}: start one with debros node --data-dir {folder}"
            if folder.is_dir()
            else f"there is no folder {folder}: name that of a node, or an address"
        )
    key = folder / "operator.key"
    return address, str(key) if key.exists() else ""


def _with_code(code: str, key: str) -> dict[str, Any]:
    if not key:  # a key in memory would waste a use of the code
        raise InvalidError("an access code gives roles to a key: name its file with identity=")
    if not key.isprintable() and hide_secrets(key) != key:
        _check_key(key)  # the bytes of a key file in a variable are not text
    return {"client": True, "invite": Secret(code), "identity_path": key}


def _check_key(key: str) -> None:
    """The library would create a missing key file."""
    if not key or is_key(key) or os.path.exists(key):
        return
    if hide_secrets(key) != key:
        _native.identity(os.fsencode(key))  # it says what is wrong with this secret
    raise NotFoundError(f"there is no key file {key}")


def _addresses_in(node: Sequence[str]) -> list[str]:
    try:
        return [os.fspath(one) for one in node]
    except TypeError as error:
        raise TypeError(
            f"`node` must be a folder, an address or a list of addresses: {error}"
        ) from None


def connect(
    node: Folder | Sequence[str] | None = None,
    *,
    identity: Key | None = None,
    **settings: Unpack[ClientSettings],
) -> Opening:
    """Connects to a cluster as a client. If its node fails, the client uses another one.

    `node` is the folder of a node on this machine, an address that ends in /p2p/ID, or a list
    of them; default: the variable DEBROS_NODE. `identity` is a key that the cluster knows: its
    file, a pipe, or its text; default: operator.key in the folder, then DEBROS_IDENTITY.

    `node` can also be an access code. It gives its roles to the key in `identity`. If that file
    does not exist, it is created.
    """

    def find() -> dict[str, Any]:
        where = node if node is not None else os.environ.get("DEBROS_NODE", "")
        if not where:
            raise InvalidError("no node is given: name a folder or an address")
        key = "" if identity is None else path_or_text(identity)
        if isinstance(where, str | os.PathLike):
            text = os.fspath(where)
            if is_code(text):
                key = key or Secret(os.environ.get("DEBROS_IDENTITY", ""))
                return {**_with_code(text, key), **settings}
            if "/p2p/" in text and text.startswith("/"):
                addresses = [text]
            else:
                # The library reads the folder too, and finds the other members there.
                _, own = find_node(Path(text))
                addresses, key = [os.path.abspath(text)], key or own
        else:
            addresses = _addresses_in(where)
        key = key or Secret(os.environ.get("DEBROS_IDENTITY", ""))
        _check_key(key)
        return {"client": True, "bootstrap": addresses, "identity_path": key, **settings}

    where = str(node or os.environ.get("DEBROS_NODE", ""))
    if is_code(where):  # it is a secret, so errors do not repeat it
        where = "the cluster of the access code"
    return Opening(find, where, settings.get("connect_timeout", CONNECT_TIMEOUT) + _MARGIN)


class Node(Opening):
    """A node of a cluster inside this process. Its data is in `folder`.

    `create` creates a new cluster of one node if the folder belongs to none. While the node
    runs, other programs cannot open its databases.
    """

    def __init__(
        self, folder: Folder, *, create: bool = False, **settings: Unpack[NodeSettings]
    ) -> None:
        def find() -> dict[str, Any]:
            place = {"data_dir": os.fspath(folder)}
            if create:
                key = settings.get("identity_path", "")
                with contextlib.suppress(ExistsError):
                    _native.init({**place, "identity_path": key})
            return {**place, **settings}

        patience = settings.get("connect_timeout", CONNECT_TIMEOUT) + _MARGIN
        super().__init__(find, os.fspath(folder), patience)


def init(folder: Folder) -> None:
    """Creates a new cluster of one node in `folder`, and an admin key."""
    _native.init({"data_dir": os.fspath(folder)})


def recover(
    folder: Folder,
    *,
    only_look: bool = False,
    may_lose_groups: bool = False,
    group: int = 0,
    replica: int = 0,
    may_lose_writes: bool = False,
) -> Recovery:
    """Starts a new cluster from the data of one member, when most voters are lost for ever.

    With `group`, only this group is recovered. With `may_lose_groups`, no other member is
    awaited, and the namespaces of a group without a replica in the folder begin empty.
    With `replica`, it is recovered from the folder of this replica, which may have stopped.
    Without `may_lose_writes`, it raises ConflictError if a member that answers may have more.
    """
    settings = {"data_dir": os.fspath(folder)}
    found: Recovery = _native.recover(
        settings, only_look, may_lose_groups, group, replica, may_lose_writes
    )
    return found


def keep_groups(folder: Folder) -> None:
    """Prepares a stopped member to join the cluster that recover() has made on another one.

    It keeps its key and its replicas of the groups above 0. Then start it with an invite.
    """
    _native.keep_groups({"data_dir": os.fspath(folder)})


def identity(path: Key) -> str:
    """Returns the peer id of a key: a file, a pipe or a text."""
    return _native.identity(os.fsencode(path_or_text(path)))


def export_identity(path: Key) -> str:
    """Returns the text of a key, which connect() takes as `identity`. It is a secret."""
    return Secret(_native.export_identity(os.fsencode(path_or_text(path))))


def new_identity(path: Folder) -> str:
    """Creates a key file, and returns its peer id. ExistsError: the file exists."""
    return _native.new_identity(os.fspath(path))
