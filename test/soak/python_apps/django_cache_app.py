"""Django's cache and sessions in 64 partitions. Users log in and out, fill their carts, count
their visits, and change one value under a lock."""

import contextlib
import pickle
from typing import Any

import debros
import django
import users
from django.conf import settings
from django.contrib.sessions.backends.cache import SessionStore
from django.core.cache import cache
from django.core.cache.backends.base import DEFAULT_TIMEOUT, BaseCache


def encode(value: object) -> bytes:
    return str(value).encode() if type(value) is int else pickle.dumps(value)


def decode(data: bytes) -> Any:
    return pickle.loads(data) if data.startswith(pickle.PROTO) else int(data)


class Cache(BaseCache):
    """What a user writes for Django."""

    database: users.Database

    def __init__(self, location: str, params: dict[str, Any]) -> None:
        super().__init__(params)

    def ttl(self, timeout: Any) -> float:
        return float((self.default_timeout if timeout is DEFAULT_TIMEOUT else timeout) or 0)

    def get(self, key: str, default: Any = None, version: int | None = None) -> Any:
        data = self.database.kv().get(self.make_key(key, version))
        return default if data is None else decode(data)

    def get_many(self, keys: list[str], version: int | None = None) -> dict[str, Any]:
        entries = self.database.kv().get_many([self.make_key(key, version) for key in keys])
        return {key: decode(e.value) for key, e in zip(keys, entries, strict=True) if e}

    def set(
        self, key: str, value: Any, timeout: Any = DEFAULT_TIMEOUT, version: int | None = None
    ) -> None:
        self.database.kv().put(
            self.make_key(key, version), encode(value), ttl=self.ttl(timeout)
        )

    def add(
        self, key: str, value: Any, timeout: Any = DEFAULT_TIMEOUT, version: int | None = None
    ) -> bool:
        with contextlib.suppress(debros.ExistsError):
            key = self.make_key(key, version)
            self.database.kv().create(key, encode(value), ttl=self.ttl(timeout))
            return True
        return False

    def incr(self, key: str, delta: int = 1, version: int | None = None) -> int:
        return self.database.kv().add(self.make_key(key, version), delta)

    def delete(self, key: str, version: int | None = None) -> bool:
        return self.database.kv().take(self.make_key(key, version)) is not None

    def clear(self) -> None:
        self.database.kv().clear("")


class DjangoCache(users.App):
    partitions = 64

    def __init__(self, database: users.Database) -> None:
        Cache.database = database
        settings.configure(
            SECRET_KEY="secret",
            CACHES={"default": {"BACKEND": "__main__.Cache", "TIMEOUT": None}},
        )
        django.setup()

    def fill_cart(self, user: int, number: int) -> None:
        """Each login gives the session a new key, and so mostly another partition."""
        session = SessionStore(cache.get(f"cookie-{user}"))
        assert session.get("cart", []) == list(range(number))
        session["cart"] = list(range(number + 1))
        session.cycle_key()
        session.save()
        cache.set(f"cookie-{user}", session.session_key)

    def step(self, user: int, number: int) -> None:
        self.fill_cart(user, number)
        assert cache.incr(f"visits-{user}") == number + 1
        # A lock must outlast the wait of its renewals, in an election or a move.
        with Cache.database.kv().lock(f"till-{user % 2}", ttl=users.PATIENCE) as lock:
            fence, count = cache.get(f"till-{user % 2}", (0, 0))
            assert lock.number > fence
            cache.set(f"till-{user % 2}", (lock.number, count + 1))

    def check(self, steps: list[int]) -> None:
        visits = {f"visits-{user}": count for user, count in enumerate(steps)}
        assert cache.get_many(list(visits)) == visits
        assert [cache.get(f"till-{n}")[1] for n in (0, 1)] == [
            sum(steps[::2]),
            sum(steps[1::2]),
        ]
        sessions = [SessionStore(cache.get(f"cookie-{user}")) for user in range(users.USERS)]
        assert [session["cart"] for session in sessions] == [list(range(n)) for n in steps]
        kv = Cache.database.kv()
        keys = [entry.key.decode() for entry in kv.list(cache.make_key("django."))]
        assert keys == sorted(cache.make_key(session.cache_key) for session in sessions)
        cache.clear()
        assert not list(kv.list())


users.run(DjangoCache)
