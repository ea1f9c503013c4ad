# mypy: disable-error-code="no-any-return"
"""Calls of a connection, for asyncio. The build creates the blocking version from this file."""

from __future__ import annotations

import os
from collections.abc import Awaitable, Callable, Iterable, Mapping, Sequence
from types import TracebackType
from typing import Any, Literal, Self, TypeVar, overload

from . import _native
from ._async_feeds import AsyncStream, AsyncSubscription
from ._async_kv import AsyncKv, Data, Level, Scope
from ._async_requests import AsyncRequests
from ._async_roles import ANY_GROUP, AsyncRoles
from ._async_seal import AsyncSeal
from ._async_streams import AsyncStreams, Receipt, append_statement, receipt_of
from ._async_tx import AsyncTx, repeat
from ._async_verify import AsyncVerify
from ._errors import CanceledError, StateError
from ._kept import Unsent, kept_data, kept_message, kept_row, kept_rows, rows_to_send
from ._reply import Reply
from ._retry import ATTEMPTS, Mode
from ._sql import Params, in_order
from ._values import (
    Backup,
    Description,
    Health,
    Member,
    Message,
    Metrics,
    Obstacle,
    Peer,
    Reached,
    Record,
    Row,
    Rows,
    SealInfo,
    Status,
    Stored,
    Survey,
    Table,
    Topic,
)

T = TypeVar("T")

Progress = Callable[[int, int], object]
"""Is called now and then with how much is done, and of how much; False ends the call."""


class AsyncNamespace:
    """A namespace: its SQL database, its keys, its topics and its streams."""

    def __init__(self, native: _native.Connection, name: str) -> None:
        self._native = native
        self.name = name
        self._scope: Scope = name
        self.kv = AsyncKv(native, name)

    @property
    def streams(self) -> AsyncStreams:
        """Messages that last, and row changes. For a large result, see stream()."""
        return AsyncStreams(self._native, self._scope)

    def sealed(self, seal: str) -> AsyncSealed:
        """Returns this namespace with end-to-end encryption. `seal` is NAME or CREATOR/NAME."""
        return AsyncSealed(self._native, self.name, seal)

    def seals(self) -> Reply[list[SealInfo]]:
        """Lists the seals. One whose keys no owner has signed has the epoch 0."""
        return self._native.seal_list(self.name)

    def execute(
        self,
        sql: str,
        params: Params = (),
        *,
        level: Level = "linearizable",
        freshness: float = 0.0,
        timeout: float = 0.0,
    ) -> Reply[Rows]:
        """Runs one statement, with a value for each ?, or a mapping for :name.

        A write is a transaction of its own. When this call completes, the write is on the disks
        of a majority of the voters. `level` is the consistency level of a read: "linearizable"
        returns all earlier writes, "weak" the state of the leader, "none" the state of this
        node, at most `freshness` seconds old. "strong" reads through a log entry; "auto" is
        "weak" on voters, otherwise "none".

        `timeout` replaces `request_timeout`. With `math.inf`, the statement has no deadline.
        """
        values = params if type(params) is tuple else in_order(sql, params)
        return self._native.execute(self.name, sql, values, level, freshness, timeout)

    async def fetch_one(
        self,
        sql: str,
        params: Params = (),
        *,
        level: Level = "linearizable",
        freshness: float = 0.0,
    ) -> Row | None:
        """Like execute(), but returns only the first row; None if there is no row."""
        rows = await self.execute(sql, params, level=level, freshness=freshness)
        return rows[0] if rows else None

    async def fetch_value(
        self,
        sql: str,
        params: Params = (),
        *,
        level: Level = "linearizable",
        freshness: float = 0.0,
    ) -> Any:
        """Returns the first column of the first row; None if there is no row."""
        rows = await self.execute(sql, params, level=level, freshness=freshness)
        return rows[0][0] if rows else None

    def stream(
        self,
        sql: str,
        params: Params = (),
        *,
        level: Level = "linearizable",
        freshness: float = 0.0,
    ) -> AsyncStream:
        """Returns any number of rows of a query, in `async for`.

        The rows arrive while you read them, and all are from one state. An exception there says
        why the other rows are missing.
        """
        values = kept_row(sql, params)
        query = (self.name, sql, values, level, freshness)
        return AsyncStream(lambda: self._native.stream(*query))

    def executemany(
        self, sql: str, rows: Iterable[Params], *, timeout: float = 0.0
    ) -> Reply[list[Rows]]:
        """Runs one statement for each of `rows`, at most 250,000, as one transaction."""
        return self._native.execute_many(self.name, sql, rows_to_send(sql, rows), timeout)

    def schema(self) -> Reply[Rows]:
        """Lists tables and views, each followed by its columns, indexes and triggers.

        The rows have the columns `table`, `kind`, `name`, `type`, `not_null`, `default`, `key`,
        `refers_to` and `sql`.
        """
        return self._native.schema(self.name)

    def describe(self, sql: str) -> Reply[Description]:
        """Returns the columns and the parameters of a statement, and does not run it."""
        return self._native.describe(self.name, sql)

    def begin(
        self,
        *,
        read_only: bool = False,
        mode: Mode = "optimistic",
        read_level: Level = "linearizable",
    ) -> AsyncTx:
        """A block with an interactive transaction: each statement returns its result.

        `mode` says when it takes the lease, so that other writes wait for it. "optimistic":
        never. "deferred": at its first write. "immediate": at its first statement.
        "read_committed": at its first write, and earlier reads are outside the transaction.

        With the `read_level` "weak", "none" or "auto", its reads before the lease are weak.
        """
        return AsyncTx(self._native, self._scope, read_only, mode, read_level)

    @overload
    def transaction(self) -> AsyncTransaction: ...
    @overload
    async def transaction(
        self,
        work: Callable[[AsyncTx], Awaitable[T]],
        *,
        read_only: bool = False,
        mode: Mode = "optimistic",
        attempts: int = ATTEMPTS,
    ) -> T: ...
    def transaction(
        self,
        work: Any = None,
        *,
        read_only: bool = False,
        mode: Mode = "optimistic",
        attempts: int = ATTEMPTS,
    ) -> Any:
        """Calls `work` in an interactive transaction, commits, and returns its result.

        After a conflict, it pauses and calls `work` again: `attempts` times at most in all.
        From the third attempt on, it takes the lease at its first statement.

        Without `work`, it is a block that collects statements, and sends them as one
        transaction at its end. This takes one request and never conflicts.
        """

        def begin(of_attempt: Mode) -> AsyncTx:
            return self.begin(read_only=read_only, mode=mode if read_only else of_attempt)

        if work is not None:
            return repeat(begin, work, mode, attempts)
        if read_only or mode != "optimistic" or attempts != ATTEMPTS:
            raise TypeError(
                "read_only, mode and attempts need a function: pass one, or use begin()"
            )
        return AsyncTransaction(self._native, self._scope)

    def backup(
        self,
        path: str | os.PathLike[str],
        *,
        replace: bool = False,
        progress: Progress | None = None,
    ) -> Reply[Backup]:
        """Writes one state of the database and the keys to a SQLite file.

        The cluster works normally meanwhile. The file is on this machine, and appears under its
        name when it is complete. ExistsError: the file exists, and `replace` is not set.
        """
        return self._native.backup(self.name, os.fspath(path), replace, progress)

    def restore(
        self, path: str | os.PathLike[str], *, progress: Progress | None = None
    ) -> Reply[Backup]:
        """Writes the content of a SQLite file to this namespace, which must be empty.

        The namespace is created if necessary. ExistsError: it is not empty.
        """
        return self._native.restore(self.name, os.fspath(path), progress)

    def publish(
        self, topic: str, payload: Data, headers: Mapping[str, Data] | None = None
    ) -> Reply[Reached]:
        """Publishes a message to all subscribers of the topic."""
        return self._native.publish(self._scope, [(topic, payload, headers)])

    def publish_all(self, messages: Iterable[tuple[str, Data]]) -> Reply[Reached]:
        """Publishes up to 1,024 messages in order. Each is a pair of topic and payload."""
        return self._native.publish(self._scope, [*map(kept_message, messages)])

    def ask(self, topic: str, payload: Data, *, timeout: float = 0.0) -> Reply[Message]:
        """Sends a request and returns the first reply, which is sent to its `reply_to`."""
        return self._native.ask(self._scope, topic, payload, timeout)

    def topics(self) -> Reply[list[Topic]]:
        """Lists all subscriptions in the cluster."""
        return self._native.topics(self.name)

    def subscribe(
        self,
        pattern: str,
        *,
        last: int = 0,
        since: float = 0.0,
        group: str = "",
        presence: bool = False,
        member: str = "",
        meta: Data = b"",
        overflow: Literal["drop_oldest", "drop_newest", "close"] = "drop_oldest",
        queue_events: int = 0,
        queue_bytes: int = 0,
    ) -> AsyncSubscription:
        """Subscribes to topics that match `pattern`: * is one word, > at the end one or more.

        Use it with `async with`, and in `async for`. It begins with the `last` messages, or
        with those of the last `since` seconds. Of all subscriptions with the same `group`, one
        receives each message. `presence` reports other subscribers that have a name; `member`
        sets your own name, and `meta` is sent with it. `overflow` selects which messages are
        dropped if you read too slowly.
        """
        limits = (overflow, queue_events, queue_bytes)
        options = (*limits, last, since, group, presence, member, kept_data(meta))
        return AsyncSubscription(lambda: self._native.subscribe(self._scope, pattern, *options))


class AsyncSealed(AsyncNamespace, AsyncSeal):
    """A namespace in which values of keys and payloads of pub/sub are encrypted.

    SQL and streams are not: use seal() and open() for what you want to protect there.
    """

    def __init__(self, native: _native.Connection, name: str, seal: str) -> None:
        super().__init__(native, name)
        self._scope = self._seal = (name, seal)
        self.kv = AsyncKv(native, self._scope)


class AsyncTransaction:
    """Statements that run as one transaction.

    They are sent at the end of the block, but not if an exception leaves the block.
    """

    def __init__(self, native: _native.Connection, scope: Scope) -> None:
        self._native = native
        self._scope = scope
        self._name = scope if isinstance(scope, str) else scope[0]
        self._statements: Unsent[tuple[str, Sequence[Any]]] = Unsent()
        self.results: list[Rows] = []
        """What each statement gave, after the block."""

    def execute(self, sql: str, params: Params = ()) -> None:
        """Adds a statement. It is not sent yet."""
        self._statements.append((sql, kept_row(sql, params)))

    def executemany(self, sql: str, rows: Iterable[Params]) -> None:
        """Adds a statement for each of `rows`."""
        self._statements += [(sql, values) for values in kept_rows(sql, rows)]

    def append(self, stream: str, payload: Data, *, topic: str = "", id: str = "") -> None:
        """Adds a message for a stream."""
        self.execute(*append_statement(self._scope, stream, (payload, topic, id)))

    def ack(self, message: Receipt) -> None:
        """Adds an acknowledgement. With a stale receipt, the block ends in a ConflictError."""
        self.execute(_native.ACK_SQL, (receipt_of(message),))

    async def __aenter__(self) -> Self:
        return self

    async def __aexit__(
        self,
        kind: type[BaseException] | None,
        error: BaseException | None,
        trace: TracebackType | None,
    ) -> None:
        statements = self._statements.take()
        if error is None and statements:
            self.results = await self._native.transaction(self._name, statements)


class AsyncDht:
    """The distributed hash table: `db.dht`. Its results are found, not agreed upon."""

    def __init__(self, native: _native.Connection) -> None:
        self._native = native

    def put(
        self, key: str, value: Data, *, ttl: float = 0.0, version: int = 0
    ) -> Reply[Stored]:
        """Signs a small value and stores it on the nodes that are closest to its key."""
        return self._native.dht_put(key, value, ttl, version)

    def get(self, key: str, *, want: int = 0) -> Reply[Record]:
        """Returns the newest value, or the first one that `want` peers have returned."""
        return self._native.dht_get(key, want)

    def remove(self, key: str) -> Reply[None]:
        """Stops renewing an own value."""
        return self._native.dht_remove(key)

    def provide(self, key: str) -> Reply[int]:
        """Registers this node as a provider of `key`. Returns how many nodes know it."""
        return self._native.dht_provide(key)

    def unprovide(self, key: str) -> Reply[None]:
        """Stops being a provider of `key`."""
        return self._native.dht_unprovide(key)

    def providers(self, key: str, *, want: int = 0) -> Reply[list[Peer]]:
        """Finds the providers of `key`; the search ends after `want` of them."""
        return self._native.dht_providers(key, want)

    def table(self) -> Reply[Table]:
        """Returns the routing table of the node."""
        return self._native.dht_table()


class AsyncConnection(AsyncNamespace, AsyncRoles, AsyncRequests, AsyncVerify):
    """A node of a cluster or a client: the result of connect() and Node().

    Its own SQL, keys and topics belong to the namespace "default".
    """

    def __init__(self, native: _native.Connection) -> None:
        super().__init__(native, "default")
        self.dht = AsyncDht(native)

    def namespace(self, name: str) -> AsyncNamespace:
        """Returns another namespace. create_namespace() creates one."""
        return AsyncNamespace(self._native, name)

    def create_namespace(
        self, name: str, *, group: int | Literal["new"] | None = None, partitions: int = 0
    ) -> Reply[None]:
        """Creates a namespace. Its name must match `[a-z0-9][a-z0-9_-]{0,62}`.

        `group` is its Raft group: a number from groups(), or "new". With `partitions`, a power
        of two from 2 to 256, its keys are spread over the groups: see docs/use/partitions.md.
        """
        if group is None and partitions == 0:
            return self._native.create_namespace(name)
        number = ANY_GROUP if group is None else 2**64 - 1 if group == "new" else group
        return self._native.create_namespace_in(name, number, partitions)

    def namespaces(self) -> Reply[list[str]]:
        """Lists the names of all namespaces."""
        return self._native.namespaces()

    def status(self) -> Reply[Status]:
        """Returns the status of the node. For a client, it is the status of its member."""
        return self._native.status()

    def health(self) -> Reply[Health]:
        """Returns the health of the node. For a client, it is the health of its member."""
        return self._native.health()

    def metrics(self) -> Reply[Metrics]:
        """Returns the metrics of the node. For a client, they are those of its member."""
        return self._native.metrics()

    def peers(self, service: str = "") -> Reply[list[Peer]]:
        """Lists the known peers, or only those that offer a service: "database", "dht"."""
        return self._native.peers(service)

    def find_peer(self, peer: str) -> Reply[Peer]:
        """Finds the addresses of the peer with this id."""
        return self._native.find_peer(peer)

    def dial(self, address: str) -> Reply[str]:
        """Connects the node to an address. Returns the id of the peer that answered."""
        return self._native.connect(address)

    def disconnect(self, peer: str) -> Reply[None]:
        """Closes the node's connections to a peer."""
        return self._native.disconnect(peer)

    def ping(self, address: str) -> Reply[float]:
        """Returns the round-trip time from here to `address` in seconds."""
        return self._native.ping(address)

    def identify(self, address: str) -> Reply[Peer]:
        """Returns who answers at `address`."""
        return self._native.identify(address)

    def invite(self, ttl: float = 0.0) -> Reply[str]:
        """Creates a join token for one node, valid for `ttl` seconds or an hour."""
        return self._native.invite(ttl)

    def survey(self) -> Reply[Survey]:
        """Tells what one member last knew, and who answers it now. It needs no majority."""
        return self._native.survey()

    def members(self) -> Reply[list[Member]]:
        """Lists all nodes of the cluster, as the leader sees them."""
        return self._native.members()

    def remove_member(self, peer: str, *, force: bool = False) -> Reply[None]:
        """Removes a node from the cluster. Stop it when stop_obstacles() finds none.

        With `force`, its rights end although its replicas cannot leave yet.
        """
        return self._native.remove_member(peer, force)

    def cancel_removal(self, peer: str) -> Reply[None]:
        """Takes a removal back, while the member still has a replica."""
        return self._native.cancel_removal(peer)

    def stop_obstacles(self, member: str, *more: str) -> Reply[list[Obstacle]]:
        """What speaks against stopping these members together now; empty: nothing."""
        return self._native.stop_obstacles(" ".join([member, *more]))

    def end_group(self, group: int, *, forget_names: bool = False) -> Reply[None]:
        """Ends a group without namespaces.

        With `forget_names`, the names of its erased namespaces may get old versions again.
        """
        return self._native.end_group(group, forget_names)

    def transfer_leadership(self, peer: str = "") -> Reply[None]:
        """Makes another voter the leader; "": the best one."""
        return self._native.transfer_leadership(peer)

    @property
    def peer_id(self) -> str:
        """The peer id of this node or client."""
        return self._native.peer_id()

    @property
    def addresses(self) -> list[str]:
        """The addresses at which this node listens."""
        return self._native.listen_addrs()

    def check(self) -> None:
        """Raises an exception if the node has stopped by itself: its disk has failed, say."""
        self._native.check()

    async def close(self) -> None:
        """Cancels pending requests and closes all connections. You can call it twice."""
        try:
            await self._native.release_locks()
            await self._native.stop()
        except (CanceledError, StateError):  # it has already ended
            pass
        finally:
            self._native.close()

    async def __aenter__(self) -> Self:
        return self

    async def __aexit__(
        self,
        kind: type[BaseException] | None,
        error: BaseException | None,
        trace: TracebackType | None,
    ) -> None:
        await self.close()
