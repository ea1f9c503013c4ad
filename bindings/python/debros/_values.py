"""The results of calls.

All of them are named tuples. A tuple keeps its length for ever, because programs unpack it: a
later field is only an attribute. Times are Unix time in seconds, and durations are in seconds,
as in the module `time`.
"""

from __future__ import annotations

import inspect
from collections.abc import Iterator, Mapping
from dis import opmap
from functools import lru_cache
from types import MappingProxyType
from typing import TYPE_CHECKING, Any, ClassVar, NamedTuple, overload


class Row(tuple[Any, ...]):
    """One row: a tuple whose items also have the names of their columns.

    Items are None, int, float, str or bytes.
    """

    __slots__ = ()
    _columns: ClassVar[tuple[str, ...]] = ()
    _places: ClassVar[dict[str, int]] = {}

    def keys(self) -> list[str]:
        """The names of the columns."""
        return list(self._columns)

    if TYPE_CHECKING:  # the compiled part adds it

        @overload  # type: ignore[override]
        def __getitem__(self, key: int | str) -> Any: ...
        @overload
        def __getitem__(self, key: slice) -> tuple[Any, ...]: ...
        def __getitem__(self, key: int | str | slice) -> Any: ...

    def _by_name(self, name: str) -> Any:
        place = self._places.get(name.lower())
        if place is None:
            raise IndexError(f"no column {name!r}; there are: {', '.join(self._columns)}")
        return self[place]

    def __repr__(self) -> str:
        items = (f"{name}={item!r}" for name, item in zip(self._columns, self, strict=True))
        return f"Row({', '.join(items)})"

    def __reduce__(self) -> tuple[Any, ...]:
        return _row, (self._columns, tuple(self))


@lru_cache(maxsize=512)
def _row_type(columns: tuple[str, ...]) -> type[Row]:
    places: dict[str, int] = {}
    for place, name in enumerate(columns):
        places.setdefault(name.lower(), place)
    return type("Row", (Row,), {"__slots__": (), "_columns": columns, "_places": places})


def _row(columns: tuple[str, ...], items: tuple[Any, ...]) -> Row:
    return _row_type(columns)(items)


class Rows(list[Row]):
    """The result of a statement: a list of its rows, which is empty for most writes."""

    __slots__ = ("columns", "lastrowid", "log_index", "rowcount", "types")

    columns: tuple[str, ...]
    """The names of the columns."""
    types: tuple[str, ...]
    """Their declared types, "" where an expression has none."""
    rowcount: int
    """Rows that were inserted, changed or deleted."""
    lastrowid: int
    """The rowid of the last row that was inserted."""
    log_index: int
    """Place of the write in the cluster's log, or that the read saw."""


class Description(NamedTuple):
    """What a statement takes and returns: the result of describe()."""

    columns: tuple[str, ...]
    types: tuple[str, ...]
    """As declared; "" for an expression."""
    params: tuple[str | None, ...]
    """Such as ":id" or "?2"; None for a plain ?."""
    read_only: bool
    explain: bool


class Entry(NamedTuple):
    """A key and its value."""

    key: bytes
    value: bytes
    version: bytes
    """Opaque: another one after each write of the key."""
    ttl: float | None = None
    """What is left of its time, about; None: it lasts."""


class Change(NamedTuple):
    """The present state of a changed key."""

    key: bytes
    value: bytes | None
    """None: it is deleted."""
    version: bytes
    """A watch can begin behind it."""


class Message(NamedTuple):
    """A message of pub/sub."""

    topic: str
    payload: bytes
    headers: dict[str, bytes]
    author: str
    """Peer id of the node or client that published it."""
    session: int
    """The author's life, a random number; with `number` it names the message."""
    number: int
    time: float
    """When it was published, by the author's clock."""
    reply_to: str
    """Of a question: publish the answer on this topic. Else ""."""
    namespace: str


class StreamPost(NamedTuple):
    """A message to append to a stream."""

    payload: str | bytes | bytearray | memoryview
    topic: str = ""
    id: str = ""
    """It is not appended while the stream has a message with this id."""


class Lost(NamedTuple):
    """Messages were lost at this place."""

    messages: int
    message: Message | None
    """They were lost on their way here, before this one (without its payload), of its
    author. None: this subscription's queue was full."""


class Presence(NamedTuple):
    """A subscriber has announced itself, or has left."""

    joined: bool
    topic: str
    member: str
    meta: bytes
    peer: str


class Reached(NamedTuple):
    """How many received the published messages; the numbers of all messages are added."""

    subscribers: int
    """Subscriptions on the node that was asked."""
    peers: int
    """Other nodes and clients: it is on its way to them."""


class Stored(NamedTuple):
    """The result of storing a value in the distributed hash table."""

    record: Record
    nodes: int
    """Other nodes that have taken it."""


class _Recovery(NamedTuple):
    log_index: int
    """Of the last entry of its log."""
    time: float
    """Of the last write; 0.0: not known."""
    members: list[str]
    """Addresses of the other members."""


class Recovery(_Recovery):
    """What recover() has found in a folder."""

    term: int = 0
    """Of the last entry; it counts before `log_index`. It is no item of the tuple."""


_STATUS_ITEMS_OF_0_7 = 22
_UNPACKS_STATUS_OF_0_7 = bytes([opmap["UNPACK_SEQUENCE"], _STATUS_ITEMS_OF_0_7])


def _iter_status(self: Status) -> Iterator[Any]:
    # It was released with 22 items and with 26. Only the instruction of the caller tells
    # an assignment to 22 names, which would raise ValueError, from all other uses.
    caller = getattr(inspect.currentframe(), "f_back", None)
    if caller and caller.f_code.co_code.startswith(_UNPACKS_STATUS_OF_0_7, caller.f_lasti):
        return iter(self[:_STATUS_ITEMS_OF_0_7])
    return tuple.__iter__(self)


def _repr_member(self: Member) -> str:
    items = _Member.__repr__(self)
    return f"{items[:-1]}, http_url={self.http_url!r})" if self.http_url else items


def _repr_grant(self: Grant) -> str:
    items = _Grant.__repr__(self)
    return f"{items[:-1]}, expires={self.expires})" if self.expires else items


def _in_seconds(limit: NamespaceLimit) -> NamespaceLimit:
    if limit.unit != "ms":
        return limit
    return limit._replace(value=limit.value / 1000, ceiling=limit.ceiling / 1000, unit="s")


# BEGIN records, generated by scripts/records.py


class Lease(NamedTuple):
    """The lease on the writer of a namespace: see docs/use/transactions.md."""

    namespace: str
    holder: str
    """A peer id. Empty: it is kept for the holder of the last leader."""
    held: float
    """For how long the holder has had it."""
    waiting: int
    """Requests in its queue."""


class ReplicaStatus(NamedTuple):
    """A replica of a node in a Raft group above 0."""

    group: int
    role: str
    leader: str
    """A peer id. Empty: unknown."""
    term: int
    commit_index: int
    applied_index: int
    database_size: int
    """Bytes on disk."""


class _Status(NamedTuple):
    node_id: str
    """The peer id of the node."""
    cluster_id: str
    """32 hex digits."""
    leader: str
    """A peer id. Empty: unknown."""
    role: str
    """The role of the node in Raft."""
    term: int
    """It grows with each election."""
    commit_index: int
    """The last committed entry of the log."""
    applied_index: int
    """The last entry in the databases of the node."""
    peer_count: int
    """Connected peers."""
    database_size: int
    """Bytes of all namespaces on disk."""
    uptime: float
    """Since the start of the node."""
    members: int
    """Nodes in the cluster."""
    voters: int
    """Members that vote in the Raft group."""
    standbys: int
    """Members that have its log, and do not vote."""
    health: str
    """The worst state of all health checks."""
    receiving_bytes: int
    """The progress of a snapshot that the node receives."""
    receiving_total: int
    """The size of that snapshot. 0: none."""
    sending_bytes: int
    """The progress of a snapshot that the node sends."""
    sending_total: int
    """The size of that snapshot. 0: none."""
    known_peers: int
    """Peers that the node remembers, connected or not."""
    buckets: list[int]
    """The number of peers in each bucket of the routing table."""
    values: int
    """Values of the DHT that the node stores."""
    providers: int
    """Provider records of the DHT that the node stores."""
    sqlite_version: str = ""
    """The node's version of SQLite. Such as "3.40.1". Empty: the member does not say
    it."""
    leases: tuple[Lease, ...] = ()
    """Only the leader has them: at most 64, of namespaces that the caller may read."""
    leases_lost_idle: int = 0
    """Leases that the node has taken from silent holders since its start."""
    leases_lost_disconnected: int = 0
    """The same, from holders whose connection has closed."""


class Status(_Status):
    """The state of a node and its cluster. Leader, role, term and indexes are of group 0.
    The fields below are no items of the tuple."""

    hubs: int = 0
    """Members that carry pub/sub for the others."""
    hub: str = ""
    """The peer id of the node's hub, or its own. Empty: it has none."""
    groups: int = 0
    """Raft groups of the cluster, without group 0."""
    replicas: tuple[ReplicaStatus, ...] = ()
    """Those that the node has of these groups."""

    __iter__ = _iter_status


class Check(NamedTuple):
    """One measurement of a node; debros_health_get() describes the names."""

    name: str
    state: str
    value: int
    limit: int
    is_floor: bool
    """The limit is the minimum of a healthy value, not the maximum."""
    unit: str
    reason: str
    """What is wrong. Empty: it is healthy."""


class Health(NamedTuple):
    """The health of a node."""

    state: str
    """The worst state of all checks: "healthy", "degraded" or "unhealthy"."""
    node_id: str
    checks: list[Check]


class Sample(NamedTuple):
    """One line of the text format of Prometheus."""

    name: str
    """That of its metric; in a histogram with _bucket, _sum or _count."""
    labels: dict[str, str]
    value: float


class Metric(NamedTuple):
    """A gauge, counter or histogram, with a sample for each value of its labels."""

    name: str
    type: str
    """One of "gauge", "counter" and "histogram"."""
    help: str
    samples: list[Sample]


class Metrics(NamedTuple):
    """All metrics of a node."""

    node_id: str
    """The node that was measured."""
    metrics: list[Metric]
    text: str
    """The same in the text format of Prometheus."""


class _RequestInfo(NamedTuple):
    id: str
    """For `cancel_request()`."""
    member: str
    """The peer id of the member that has it."""
    caller: str
    """A peer id."""
    namespace: str
    kind: str
    """It is "read", "write", "transaction", "stream" or "backup"."""
    state: str
    """It is "running", "waiting", "staging", "committing", "forwarded", "idle" or
    "ended"."""
    age: float
    """Of a slow request: the time that it has taken."""
    sql: str
    """Its beginning, with ? for each literal."""
    rows: int
    """That a slow request has returned or changed."""
    ended: float
    """0: it has not ended."""
    error: str
    """The code of a slow request that has failed, such as ECANCELED. Empty: none."""


class RequestInfo(_RequestInfo):
    """A request, an open transaction, a streamed result, or a slow request that has
    ended. The fields below are no items of the tuple."""

    blocks: int = 0
    """So many requests wait for its lease."""


class _Member(NamedTuple):
    id: str
    addrs: list[str]
    role: str
    connected: bool
    """To the leader."""
    lag: int
    """Log entries that it has not received yet."""
    silent: float | None
    """Since its last message to the leader. None: never."""


class Member(_Member):
    """A node of the cluster, as the leader sees it. The fields below are no items of the
    tuple."""

    http_url: str = ""
    """Where it serves HTTP. Empty: it has none."""
    rtt: float = 0.0
    """Of the leader's last ping. 0: unknown."""
    route: str = ""
    """How the leader reaches it: "tcp", "quic", or "relay " and a peer id. Empty:
    unknown."""
    needs_relay: bool = False
    """It reaches some member only through a relay."""
    replicas: int = 0
    """How many replicas it has of the Raft groups above 0."""
    leads: int = 0
    """How many of these groups it leads."""
    name: str = ""
    """Its setting `node_name`. Calls take it for the id, if it is unique. Empty: it has
    told none."""
    zone: str = ""
    """Its setting `zone`. Empty: it has none."""

    __repr__ = _repr_member


class _Replica(NamedTuple):
    number: int
    """0 in group 0."""
    peer: str
    state: str
    """One of "founder", "wanted", "leaving" and "lost"."""
    role: str


class Replica(_Replica):
    """The copy of a Raft group on one member. The fields below are no items of the
    tuple."""

    should_lead: bool = False
    """The cluster wants it as the leader."""


class _Group(NamedTuple):
    id: int
    state: str
    """One of "new", "open" and "away". It is new until it has its voters, and away until
    it has reported to a recovered group 0."""
    leader: str
    """A peer id. Empty: unknown."""
    namespaces: int
    replicas: list[Replica]


class Group(_Group):
    """A Raft group. It has its own log and leader, and some of the namespaces. See
    docs/operate/groups.md. The fields below are no items of the tuple."""

    waits: str = ""
    """Why a move or a repair waits. Empty: none does."""


class Obstacle(NamedTuple):
    """Why a Raft group needs a member: see `stop_obstacles()`."""

    group: int
    detail: str
    is_removal: bool
    """The replica of a removed member has not left yet."""
    is_stuck: bool
    """And it cannot until a member returns, or an operator acts."""


class SurveyMember(NamedTuple):
    """A member in a Survey."""

    id: str
    name: str
    zone: str
    state: str
    """One of "answers", "silent", "stalled", "old" and "foreign"."""
    addrs: list[str]
    data_dir: str
    is_listed: bool
    """False: it has a replica, but is not in the table of members."""


class _SurveyReplica(NamedTuple):
    member: str
    number: int
    seat: str
    state: str
    """One of "running", "starting", "stopped", "missing" and "unknown"."""
    role: str
    term: int
    log_index: int
    is_damaged: bool


class SurveyReplica(_SurveyReplica):
    """A replica in a Survey. The fields below are no items of the tuple."""

    is_full: bool = False
    """Its disk has no room."""


class _SurveyGroup(NamedTuple):
    id: int
    state: str
    leader: str
    namespaces: int
    names: str
    """Of the first few namespaces."""
    voters: int
    voters_up: int
    replicas: list[SurveyReplica]
    """The best first: by term, then by index."""


class SurveyGroup(_SurveyGroup):
    """A Raft group in a Survey. The fields below are no items of the tuple."""

    is_blocked: bool = False
    """Its leader takes no writes: files are lost, or disks hang."""


class Survey(NamedTuple):
    """What one member last knew, and who answers it now."""

    member: str
    cluster_id: str
    age: float
    """Since it has heard a leader of group 0."""
    is_older: bool
    """The lists are older than that: they are from before a restart."""
    members: list[SurveyMember]
    groups: list[SurveyGroup]
    """Group 0 first."""


class VerifiedReplica(NamedTuple):
    """What `verify()` has found on one replica."""

    group: int
    member: str
    """A peer id."""
    pages: int
    """So many were checked."""
    damaged: int
    repaired: int
    state: str
    """One of "ok", maybe after a repair; "damaged"; and "unchecked"."""
    detail: str
    """Why it is damaged or unchecked. Empty: it is not."""


class _Grant(NamedTuple):
    namespace: str
    """The name "*" means all namespaces, and the cluster."""
    peer: str
    roles: str
    """With commas between them."""
    since: float
    """When it was given. 0: a member or its admin key, in `whoami()`."""
    by: str
    """The peer id of the admin that gave it, or of the member whose operator.key it is.
    Empty: neither."""
    note: str


class Grant(_Grant):
    """The roles of one key in one namespace. The fields below are no items of the
    tuple."""

    expires: float = 0.0
    """0: never."""

    __repr__ = _repr_grant


class Token(NamedTuple):
    """An access code or a join token that can still be used, without its text."""

    id: str
    """It is no secret."""
    namespace: str
    """A join token has none."""
    roles: str
    """A join token has none."""
    by: str
    """The peer id of the admin that made it. Empty: unknown."""
    expires: float
    uses: int
    """How many are left."""


class DroppedNamespace(NamedTuple):
    """A namespace that `undrop_namespace()` can bring back."""

    name: str
    dropped: float
    expires: float
    """Then it is erased."""


class NamespaceLimit(NamedTuple):
    """A limit of a namespace: see docs/operate/tenants.md."""

    value: float
    """That counts now. 0: there is no limit."""
    ceiling: float
    """The admin of the namespace cannot set more. 0: there is none."""
    unit: str
    """It is "s" or "bytes". Empty: a number."""
    is_default: bool
    """Nobody has set it, nor its ceiling."""


class _NamespaceInfo(NamedTuple):
    size: int
    """Bytes in use."""
    tables: int
    keys: int
    max_size: int
    """In bytes. 0: `max_database_size` of the leader counts."""
    backup: float
    """The time between automatic backups. 0: `backup_interval` of each member counts."""
    read_only: bool
    last_backup: float
    """The last automatic backup. 0: none."""
    dropped: float
    """0: it is not dropped."""
    grants: list[Grant]
    """Only an admin sees the grants of other keys."""


class NamespaceInfo(_NamespaceInfo):
    """The size, the settings and the grants of a namespace. The fields below are no items
    of the tuple."""

    limits: Mapping[str, NamespaceLimit] = MappingProxyType({})
    """By name, such as "max_time"."""
    group: int = 0
    """Its Raft group."""
    partition_groups: tuple[int, ...] = ()
    """The group of each partition; empty if it has none."""
    moves_to: int = 0
    """The group to which it moves now. 0: none."""
    auto_groups: bool = False
    """The setting "groups" of the name "*"."""
    rqlite_no_foreign_keys: bool = False
    """On rqlite's routes, foreign keys are off by default, as in rqlite."""
    leader_zone: str = ""
    """The setting of the name "*". Empty: none."""
    archived_until: float = 0.0
    """Of the name "*": the archive has all writes before this time. 0: there is no
    archive."""


class _Backup(NamedTuple):
    size: int
    """The size of the file in bytes."""
    log_index: int
    """A backup has all writes up to this log index. Of a restore: that of its last
    write."""


class Backup(_Backup):
    """The result of a backup or a restore. The fields below are no items of the tuple."""

    numbers_may_fall: bool = False
    """After a restore, new versions and lock numbers can be below the earlier ones: see
    `debros init --for-restore`."""


class SealInfo(NamedTuple):
    """A seal and the peer ids that share it."""

    name: str
    """The full name, CREATOR/NAME."""
    epoch: int
    """The number of keys: each removal or rotation adds one."""
    readers: list[str]
    """Peer ids, including the owners."""
    owners: list[str]
    """They can add and remove readers. The creator is the first one."""


class _Peer(NamedTuple):
    id: str
    addrs: list[str]
    agent: str
    protocols: list[str]
    observed: str
    """The address of the node as the peer sees it. Empty: unknown."""
    rtt: float
    """Of the last ping. 0: unknown."""
    connected: bool
    inbound: bool
    member: bool
    client: bool
    """It is a client that the cluster lists."""
    since: float
    """The start of the connection. 0: not connected."""
    services: list[str]
    """Such as "database" and "dht"."""


class Peer(_Peer):
    """A node or client of the network. The fields below are no items of the tuple."""

    route: str = ""
    """How the node reaches it: "tcp", "quic", or "relay " and a peer id. Empty:
    unknown."""


class Record(NamedTuple):
    """A value of the distributed hash table, with the fields that its signature
    covers."""

    key: str
    """The full key: /debros/app/PEER/NAME."""
    value: bytes
    """Bytes. The result of a put has none."""
    writer: str
    """The peer id of the signer."""
    version: int
    expires: float


class TablePeer(NamedTuple):
    """A peer in a routing table."""

    id: str
    connected: bool
    outbound: bool
    """The node has opened the connection."""
    failures: int
    """Requests without an answer since its last answer."""
    idle: float
    """Since its last answer."""


class Bucket(NamedTuple):
    """Peers whose key shares exactly `prefix` bits with the node's key."""

    prefix: int
    peers: list[TablePeer]


class Table(NamedTuple):
    """The routing table of a node, and the number of records that it stores for the
    network."""

    buckets: list[Bucket]
    values: int
    keys: int
    """Keys with providers."""
    providers: int


class Topic(NamedTuple):
    """A topic or pattern with subscribers."""

    pattern: str
    peers: int
    """So many have subscribed to it."""
    group: str
    """A queue group. Empty: none."""


class StreamMessage(NamedTuple):
    """A message of a stream."""

    seq: int
    """Its number in the stream, from 1."""
    position: str
    """A read can go on after it, at any node."""
    time: float
    """Of the append, by the clock of the leader."""
    topic: str
    id: str
    """Empty: none."""
    payload: bytes
    receipt: str
    """It acknowledges the message. Empty: the message was read, and not taken."""
    attempt: int
    """The consumer has got the message so many times."""


class Appended(NamedTuple):
    """The result of an append to a stream."""

    seq: int
    """Of the last message, or of the earlier one that has its id."""
    duplicates: int
    """Messages that were left out because of their id."""
    log_index: int
    """The log entry of the write."""


class Taken(NamedTuple):
    """What a worker has taken from a stream."""

    messages: list[StreamMessage]
    gap: int
    """Messages that `max_messages` has deleted before their acknowledgement."""


class ConsumerInfo(NamedTuple):
    """A consumer of a stream."""

    name: str
    lag: int
    """Messages of the stream that it has not taken yet."""
    pending: int
    """Messages that are taken, and not acknowledged."""
    ack_wait: float
    """After this time a taken message is due again."""
    attempts: int
    """After so many, a message goes to the stream of dead messages. 0: never."""
    max_pending: int


class StreamInfo(NamedTuple):
    """A stream, with its settings and consumers."""

    name: str
    messages: int
    first_seq: int
    """0: nothing was appended yet."""
    last_seq: int
    keep: float | None
    """For how long it keeps a message. None: for ever."""
    max_messages: int
    """0: no limit."""
    tables: list[str]
    """It gets their row changes."""
    consumers: list[ConsumerInfo]


# END records


class RequestList(list[RequestInfo]):
    """Requests, the oldest first."""

    more: int = 0
    """So many did not fit into the list."""
    warning: str = ""
    """Names the members that did not answer."""
