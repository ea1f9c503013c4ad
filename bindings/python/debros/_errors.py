"""The exceptions: one class for each DEBROS_E* code of debros.h, and one for watches."""

from __future__ import annotations

import enum
from typing import ClassVar


class Reason(enum.IntEnum):
    """The reason of an error. It is more exact than the class of the error."""

    RESULT_LOST = 1000001
    """The write is done, but its result is lost."""
    RESULT_TOO_LARGE = 1000002
    """The result is too large for one answer; a write is done."""
    OUTCOME_UNKNOWN = 1000003
    """The write may have happened, or may still happen."""
    STATEMENT_WRITES = 1000004
    """A query got a statement that writes."""
    STATEMENT_COUNT = 1000005
    """The text holds no statement, or more than one."""
    PARAMETER_COUNT = 1000006
    """The statement needs another number of parameters."""
    TRANSACTION_TOO_LARGE = 1000007
    """The transaction is too large: split it."""
    NO_SUCH_NAMESPACE = 1000008
    """There is no such namespace."""
    NO_SUCH_KEY = 1000009
    """There is no such key."""
    STALE_READ = 1000010
    """The state of the node is older than the read allows."""
    DISK_FULL = 1000011
    """The disk of the node that has to write is full."""
    DATABASE_FULL = 1000012
    """The database has reached its limit, max_database_size."""
    NO_MAJORITY = 1000013
    """Too few voters of the cluster can be reached."""
    CONNECTION_REFUSED = 1000014
    """No program listens at the address."""
    UNKNOWN_KEY = 1000015
    """The cluster does not know the key of the caller."""
    OTHER_CLUSTER = 1000016
    """The node belongs to another cluster."""
    OLD_VERSION = 1000017
    """A member runs a version that does not know the request."""
    MISSING_ROLE = 1000018
    """The key does not have the role that the request needs."""
    READ_ONLY = 1000019
    """The namespace, or the transaction, is read-only."""
    LAST_ADMIN = 1000020
    """The change would leave the cluster without an admin key that does not expire."""
    LOCKED = 1000021
    """The time ran out while another transaction held the lease."""
    LEASE_LOST = 1000022
    """A conflict: the transaction has lost its lease, and others have written."""
    LEADER_CHANGED = 1000023
    """A conflict: the lease ended with its leader, and others have written."""
    MAX_TIME = 1000024
    """The statement has run for longer than max_time of its namespace."""
    MAX_MEMORY = 1000025
    """The statement needs more memory than max_memory of its namespace."""
    MAX_TEMP = 1000026
    """Its temporary files would be larger than max_temp of its namespace."""
    QUOTA = 1000027
    """The namespace holds its whole share of a pool, such as that of snapshots."""
    SEVERAL_PARTITIONS = 1000028
    """The request needs one partition, and its keys can be in several."""
    MOVING = 1000029
    """The time ran out while the namespace moved to another group."""
    DAMAGED = 1000030
    """A file of the namespace is damaged, and no replica has repaired it."""
    NO_SUCH_STREAM = 1000031
    """The stream does not exist."""
    NO_SUCH_CONSUMER = 1000032
    """The stream has no such consumer."""
    STALE_RECEIPT = 1000033
    """The receipt was used, or its message was taken again. Go on with the next message."""
    CANNOT_CAPTURE = 1000034
    """The row changes of such a table cannot be captured."""
    NAME_IN_USE = 1000035
    """A table of the application has a name that streams need."""


class Error(Exception):
    """An operation failed. The text says why, and what to do."""

    code: ClassVar[str] = ""
    """The error's name in debros.h, such as "ENOTFOUND"."""

    reason: int = 0
    """Why: a Reason, or SQLite's extended result code; 0: nothing more is known."""

    @property
    def sqlite_errorcode(self) -> int:
        """SQLite's extended result code, as in the module sqlite3; 0: not SQLite's error."""
        return self.reason if self.reason < Reason.RESULT_LOST else 0

    statement: int = 0
    """Of a transaction's SqlError: the number of the statement that failed, from 1."""


class OutOfMemoryError(Error, MemoryError):
    """Memory was short. A write may or may not have been applied."""

    code = "ENOMEM"


class InvalidError(Error, ValueError):
    """An argument is wrong."""

    code = "EINVAL"


class StateError(Error):
    """Not possible now: the connection is closed, or the state of the node is too old."""

    code = "ESTATE"


class CanceledError(Error):
    """The connection was closed. A write may or may not have been applied."""

    code = "ECANCELED"


class TimedOutError(Error, TimeoutError):
    """There was no answer in time. A write may or may not have been applied."""

    code = "ETIMEDOUT"


class NotFoundError(Error, LookupError):
    """The namespace, peer, folder or subscriber does not exist."""

    code = "ENOTFOUND"


class LimitError(Error):
    """Something is larger than allowed, or there are too many."""

    code = "ELIMIT"


class UnreachableError(Error, ConnectionError):
    """No node could be reached."""

    code = "EUNREACHABLE"


class ProtocolError(Error):
    """A peer has violated the protocol."""

    code = "EPROTO"


class AuthenticationError(Error):
    """The peer has another key than expected, or a seal does not open a value."""

    code = "EAUTH"


class NotLeaderError(Error):
    """Another node is the leader of the cluster."""

    code = "ENOTLEADER"


class QuorumError(Error):
    """The majority of the voters cannot be reached."""

    code = "EQUORUM"


class SqlError(Error):
    """The database refused a statement. The text contains SQLite's message."""

    code = "ESQL"


class ConflictError(Error):
    """The data has changed since it was read."""

    code = "ECONFLICT"


class StorageError(Error):
    """A disk or a file has failed."""

    code = "EIO"


class AccessError(Error, PermissionError):
    """Access was refused."""

    code = "EACCES"


class BusyError(Error):
    """A queue is full, or a port or folder is in use. Try again later."""

    code = "EBUSY"


class NoSpaceError(Error):
    """A disk is full."""

    code = "ENOSPC"


class ExistsError(Error):
    """It exists already."""

    code = "EEXISTS"


class InternalError(Error):
    """An error in the library itself."""

    code = "EINTERNAL"


class LockLostError(Error):
    """A lock was lost while it was held: others may have taken it."""


class ListAgainError(Error):
    """A watch misses changes: list the keys again. The next loop over it continues."""


class GapError(Error):
    """Messages of a stream were deleted unread. The next loop over the reader continues."""

    count: int = 0
    """How many."""


class ResyncError(Error):
    """A position is of another history, as after a restore. The next loop gets new messages."""
