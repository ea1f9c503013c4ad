"""Reads an archive in a folder as docs/internals/disk-format.md describes it.

It shares no code with the program. It does not follow a move before the new group has a base.
"""

import ctypes
import hmac
import io
import re
import struct
from collections.abc import Iterator
from pathlib import Path
from typing import Any, NamedTuple

SODIUM, ZSTD = ctypes.CDLL("libsodium.so"), ctypes.CDLL("libzstd.so.1")
ZSTD.ZSTD_getFrameContentSize.restype = ZSTD.ZSTD_decompress.restype = ctypes.c_int64
PAGE, BODY, MASK = 4096, 4088, 2**64 - 1
SET_NAME = r"(\w{8})-(\w{16})-(\w{16})-(\w{12})-\w{8}"
LOG_NAME = r"(\w{16})-(\w{16})-(\w{12})-\w{8}"
Pages = dict[int, bytes]


class Stream(io.BytesIO):
    def has_more(self) -> bool:
        return self.tell() < len(self.getvalue())

    def varint(self) -> int:
        (byte,) = self.read(1)
        return byte if byte < 128 else byte - 128 | self.varint() << 7

    def text(self) -> bytes:
        return self.read(self.varint())


def fields(message: bytes) -> Iterator[tuple[int, Any]]:
    """Of protobuf."""
    stream = Stream(message)
    while stream.has_more():
        number, kind = divmod(stream.varint(), 8)
        if kind == 1:
            yield number, int.from_bytes(stream.read(8), "little")
        else:
            yield number, stream.text() if kind == 2 else stream.varint()


def crc32c(data: bytes) -> int:
    crc = 0xFFFFFFFF
    for byte in data:
        crc ^= byte
        for _ in range(8):
            crc = crc >> 1 ^ 0x82F63B78 * (crc & 1)
    return crc ^ 0xFFFFFFFF


def sum_of(pages: Pages) -> int:
    total = 0
    for number, page in pages.items():
        mixed = number << 32 | struct.unpack_from("<I", page, BODY)[0]
        for factor in 0x9E3779B97F4A7C15, 0xD6E8FEB86659FD93:
            mixed = mixed * factor & MASK
            mixed ^= mixed >> 32
        total += mixed
    return total & MASK


def cut(pages: Pages, count: int) -> Pages:
    return {number: pages[number] for number in range(1, count + 1)}


def change_pages(pages: Pages, changes: Stream) -> None:
    while changes.has_more():
        number, is_whole = divmod(changes.varint(), 2)
        checksum, pieces = changes.read(4), Stream(changes.text())
        old, new = bytes(PAGE) if is_whole else pages[number], b""
        while pieces.has_more():
            size, kind = divmod(pieces.varint(), 4)
            assert kind != 3, "only versions without an archive wrote this kind"
            start = pieces.varint() if kind == 2 else len(new)
            new += pieces.read(size) if kind == 1 else old[start : start + size]
        pages[number] = new + old[len(new) : BODY] + checksum + b"DBP1"


class PageSet(NamedTuple):
    group: int
    last: int
    since: int
    time_ms: int
    end: Path


class Archive:
    def __init__(self, folder: Path, key_file: Path) -> None:
        self.folder = folder
        root = hmac.digest(b"debros archive 1", key_file.read_bytes()[4:36], "sha256")
        self.key = hmac.digest(root, b"\1", "sha256")
        key_id = hmac.digest(hmac.digest(root, self.key + b"\2", "sha256"), b"id", "sha256")
        header = (folder / "archive").read_text()
        self.cluster = header.split()[4]
        lines = f"debros archive 1\ncluster {self.cluster}\nkey {key_id[:16].hex()}\n"
        assert header == f"{lines}check {crc32c(lines.encode())}\n", header

    def open(self, file: Path) -> bytes:
        data, u64 = file.read_bytes(), ctypes.c_uint64
        nonce, sealed, cluster = data[:24], data[24:-32], data[-32:]
        assert cluster.decode() == self.cluster, file
        bound = cluster + bytes(file.relative_to(self.folder))
        frame = ctypes.create_string_buffer(len(sealed) - 16)
        error = SODIUM.crypto_aead_xchacha20poly1305_ietf_decrypt(
            frame, None, None, sealed, u64(len(sealed)), bound, u64(len(bound)), nonce, self.key
        )
        assert error == 0, file
        size = ZSTD.ZSTD_getFrameContentSize(frame, u64(len(frame)))
        plain = ctypes.create_string_buffer(size)
        assert ZSTD.ZSTD_decompress(plain, u64(size), frame, u64(len(frame))) == size, file
        return plain.raw

    def sets(self, namespace: str) -> Iterator[PageSet]:
        for end in (self.folder / "pages" / namespace).glob("*/end-*"):
            if name := re.fullmatch(SET_NAME, end.parent.name):
                group, last, since, time_ms = (int(x, 16) for x in name.groups())
                yield PageSet(group, last, since, time_ms, end)

    def pages_of(self, one: PageSet, sets: list[PageSet]) -> Pages:
        pages = {}
        if one.since:
            before = min(x for x in sets if (x.group, x.last) == (one.group, one.since))
            pages = self.pages_of(before, sets)
        end = Stream(self.open(one.end))
        count, total, parts = end.varint(), end.varint(), end.varint()
        for k in range(parts):
            part = self.open(one.end.with_name(f"{k:08x}"))
            n = len(part) // (PAGE + 4)
            for i, number in enumerate(struct.unpack(f"<{n}I", part[n * PAGE :])):
                pages[number] = part[i * PAGE : (i + 1) * PAGE]
        pages = cut(pages, count)
        assert end.read() == b"".join(page[BODY:-4] for page in pages.values()), one
        assert sum_of(pages) == total, one
        return pages

    def entries(self, group: int) -> Iterator[tuple[int, bytes]]:
        for file in (self.folder / f"log/{group:08x}").iterdir():
            if not (name := re.fullmatch(LOG_NAME, file.name)):
                continue
            log, index = Stream(self.open(file)), 0
            _times = log.varint(), log.varint()
            _groups = [log.varint() for _ in range(log.varint())]
            _table_of = log.text()
            for _ in range(log.varint()):
                _row = log.text(), [log.varint() for _ in range(12)]
            for _ in range(log.varint()):
                index += log.varint()
                assert int(name[1], 16) <= index <= int(name[2], 16), file
                yield index, log.text()
            assert not log.has_more(), file

    def database(self, namespace: str, time_ms: int) -> bytes:
        """The file as it was at this time."""
        sets = list(self.sets(namespace))
        start = max(one for one in sets if one.time_ms <= time_ms)
        pages = draft = self.pages_of(start, sets)
        for _, entry in sorted(dict(self.entries(start.group)).items()):
            if dict(fields(entry)).get(1, 0) > time_ms:
                break
            for change in (dict(fields(x)) for number, x in fields(entry) if number == 6):
                if change[1].decode() != namespace or change[3] <= start.last:
                    continue
                if change.get(2, 0) & 1:
                    assert change.get(11) or change[5] == sum_of(pages), "a gap"
                    draft = pages.copy()
                change_pages(draft, Stream(change.get(7, b"")))
                if change.get(2, 0) & 2:
                    pages = cut(draft, change[4])
                    assert sum_of(pages) == change[6]
        return b"".join(pages.values())
