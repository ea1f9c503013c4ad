# mypy: disable-error-code="no-any-return"
"""Roles and the life of a namespace, for asyncio. The build creates the blocking version."""

from __future__ import annotations

import math
import tempfile
from collections.abc import Mapping
from typing import Any

from . import _native
from ._errors import Error, InvalidError, Reason
from ._reply import Reply
from ._values import Backup, DroppedNamespace, Grant, Group, NamespaceInfo, Token

ANY_GROUP = 2**64 - 2


class AsyncRoles:
    """The calls of a connection that manage roles and namespaces."""

    _native: _native.Connection

    def grant(
        self, namespace: str, roles: str, peer: str, *, note: str = "", ttl: float | None = None
    ) -> Reply[None]:
        """Gives roles to a key. They replace its earlier roles in this namespace.

        `roles` is "reader", "publisher", "writer" or "admin", or several with commas between
        them. The namespace "*" means all namespaces, and the cluster. With `ttl`, the roles end
        after so many seconds.
        """
        if ttl is None:
            return self._native.grant(namespace, roles, peer, note)
        return self._native.grant_for(namespace, roles, peer, _round_up(ttl), note)

    def grants(self, peer: str = "") -> Reply[list[Grant]]:
        """Lists all roles in all namespaces, or those that `peer` has or has given."""
        return self._native.grants(peer)

    def revoke(self, namespace: str, peer: str) -> Reply[None]:
        """Takes the roles of a key or an HTTP token away, or cancels an access code.

        `peer` is a peer id, a token, a code, or the id of a code.
        """
        return self._native.revoke(namespace, peer)

    def access_code(
        self, namespace: str, roles: str, *, uses: int = 1, ttl: float = 0.0
    ) -> Reply[str]:
        """Creates a code for connect(), valid for `uses` keys and `ttl` seconds or 7 days."""
        return self._native.access_code(namespace, roles, uses, _round_up(ttl))

    def http_token(
        self, namespace: str, roles: str, *, note: str = "", ttl: float = 0.0
    ) -> Reply[str]:
        """Creates a token for HTTP with these roles, for `ttl` seconds or for ever.

        The cluster does not store the token.
        """
        return self._native.http_token(namespace, roles, note, _round_up(ttl))

    def access_codes(self, namespace: str = "*") -> Reply[list[Token]]:
        """Lists the access codes that can still be used. "*": those of all namespaces."""
        return self._native.access_codes(namespace)

    def invites(self) -> Reply[list[Token]]:
        """Lists the join tokens that can still be used."""
        return self._native.invites()

    def cancel_invite(self, token: str) -> Reply[None]:
        """Cancels a join token. `token` is its id or its text."""
        return self._native.cancel_invite(token)

    def whoami(self) -> Reply[list[Grant]]:
        """Lists the roles of this connection's key."""
        return self._native.whoami()

    def show_namespace(self, name: str) -> Reply[NamespaceInfo]:
        """Returns size, settings and roles. Only an admin sees the roles of other keys."""
        return self._native.show_namespace(name)

    async def set_namespace(
        self,
        name: str,
        *,
        max_size: int | None = None,
        backup: float | None = None,
        read_only: bool | None = None,
        max_time: float | None = None,
        max_memory: int | None = None,
        max_temp: int | None = None,
        max_snapshots: int | None = None,
        max_streams: int | None = None,
        max_backups: int | None = None,
        max_requests: int | None = None,
        max_watches: int | None = None,
        max_patterns: int | None = None,
        max_connections: int | None = None,
        max_codes: int | None = None,
        max_grants: int | None = None,
        max_pause: float | None = None,
        rqlite_no_foreign_keys: bool | None = None,
        ceilings: Mapping[str, float] | None = None,
        auto_groups: bool | None = None,
        replace_after: float | None = None,
        leader_zone: str | None = None,
    ) -> None:
        """Changes the given settings, one after the other. 0 removes a setting.

        If one fails, the earlier ones stay changed: show_namespace() has the values.
        `backup` is the time between automatic backups. Times are seconds, and sizes bytes.
        `ceilings`, such as {"max_size": 2**30}, bind the admin of the namespace. They and
        `max_time` need an admin of the cluster. See docs/operate/tenants.md.
        `auto_groups` and `replace_after` are for the name "*": see docs/operate/groups.md.
        So is `leader_zone`, which "" removes.
        """
        if leader_zone is not None and name != "*":
            raise TypeError(f'leader_zone is a setting of the name "*", not of {name!r}')
        limits = {
            "max_size": max_size,
            "max_time": max_time,
            "max_memory": max_memory,
            "max_temp": max_temp,
            "max_snapshots": max_snapshots,
            "max_streams": max_streams,
            "max_backups": max_backups,
            "max_requests": max_requests,
            "max_watches": max_watches,
            "max_patterns": max_patterns,
            "max_connections": max_connections,
            "max_codes": max_codes,
            "max_grants": max_grants,
            "max_pause": max_pause,
        }
        settings: dict[str, Any] = {}
        for limit, ceiling in (ceilings or {}).items():
            if limit not in limits:
                raise TypeError(f"there is no limit {limit!r}; there are: {', '.join(limits)}")
            settings[f"{limit}.ceiling"] = ceiling
        settings |= {**limits, "backup": backup, "read_only": read_only}
        settings["rqlite_no_foreign_keys"] = rqlite_no_foreign_keys
        settings |= {"groups": auto_groups, "replace_after": replace_after}
        for setting, value in settings.items():
            if value is not None:
                is_time = setting in ("backup", "replace_after") or setting.startswith(
                    ("max_time", "max_pause")
                )
                number = _round_up(value * 1000) if is_time else value
                await self._native.set_namespace(name, setting, number)
        if leader_zone is not None:
            await self._native.set_leader_zone(leader_zone)

    def drop_namespace(self, name: str, *, now: bool = False) -> Reply[None]:
        """Drops a namespace. It is erased after 7 days, or with `now` at once."""
        return self._native.drop_namespace(name, now)

    def dropped_namespaces(self) -> Reply[list[DroppedNamespace]]:
        """Lists the namespaces that undrop_namespace() can bring back."""
        return self._native.dropped_namespaces()

    def groups(self) -> Reply[list[Group]]:
        """Lists the Raft groups, group 0 first."""
        return self._native.groups()

    def move_replica(self, group: int, from_peer: str, to_peer: str) -> Reply[None]:
        """Begins to move the replica of a group to another member; see groups()."""
        return self._native.move_replica(group, from_peer, to_peer)

    def move_namespaces(self, name: str, *more: str, timeout: float = 0.0) -> Reply[int]:
        """Moves namespaces of one group to a new group, and returns it. Their writes wait.

        `timeout` replaces `request_timeout`. After it the move goes on: call again to wait.
        """
        return self._native.move_namespaces([name, *more], timeout)

    def cancel_move(self, name: str) -> Reply[None]:
        """Cancels the move that has this namespace."""
        return self._native.cancel_move(name)

    def undrop_namespace(self, name: str) -> Reply[None]:
        """Brings a dropped namespace back, with its roles."""
        return self._native.undrop_namespace(name)

    async def copy_namespace(self, name: str, new: str) -> Backup:
        """Creates `new` with the tables, keys and partitions of `name`, through a file.

        If it fails halfway, erase the copy with drop_namespace(new, now=True).
        """
        with tempfile.TemporaryDirectory(prefix="debros-") as folder:
            await self._native.backup(name, f"{folder}/copy.db", False, None)
            if partitions := await self._count_partitions(name):
                await self._native.create_namespace_in(new, ANY_GROUP, partitions)
            else:
                await self._native.create_namespace(new)
            return await self._native.restore(new, f"{folder}/copy.db", None)

    async def _count_partitions(self, name: str) -> int:
        try:
            return len((await self.show_namespace(name)).partition_groups)
        except Error as error:
            if isinstance(error, InvalidError) or error.reason == Reason.OLD_VERSION:
                return 0  # An old member has no partitions.
            raise


def _round_up(time: float) -> int:
    """Rounds away from 0, because 0 has a meaning of its own."""
    return math.ceil(time) if time > 0 else math.floor(time)
