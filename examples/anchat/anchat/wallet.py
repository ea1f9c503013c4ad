"""A Solana wallet signs one line, which connects it with a name and the key of a device."""

import functools
import json
import time
from pathlib import Path
from typing import NamedTuple

import base58
from nacl.exceptions import CryptoError
from nacl.signing import SigningKey, VerifyKey

from . import ChatError

FILE_MAX = 4096  # bytes of a keypair file


class Proof(NamedTuple):
    """The signature of a claim."""

    wallet: bytes
    since: int
    signature: bytes


def claim(peer: str, name: str, since: int) -> str:
    """The line to sign. It is printable ASCII, so a hardware wallet can show it."""
    when = time.strftime("%Y-%m-%dT%H:%M:%SZ", time.gmtime(since))
    return f"Anchat: {peer} speaks for this wallet as {name} since {when}"


def signed_forms(text: bytes, wallet: bytes) -> list[bytes]:
    """The bytes that different wallets sign for the same text."""
    header = b"\xffsolana offchain\x00"  # with version 0
    body = len(text).to_bytes(2, "little") + text
    return [
        text,  # browser wallets
        header + b"\x00" + body,  # solana sign-offchain-message: the format ASCII
        header + bytes(32) + b"\x00\x01" + wallet + body,  # also a domain, and one signer
    ]


@functools.lru_cache(maxsize=16384)
def verify(peer: str, name: str, proof: Proof) -> bool:
    """Whether the wallet has signed for this device and this name."""
    for message in signed_forms(claim(peer, name, proof.since).encode(), proof.wallet):
        try:
            VerifyKey(proof.wallet).verify(message, proof.signature)
        except CryptoError:
            continue
        return True
    return False


def address(wallet: bytes) -> str:
    """The public key as wallets show it."""
    return str(base58.b58encode(wallet), "ascii")


def decode(text: str, size: int, problem: str) -> bytes:
    """Decodes `size` bytes from base58."""
    try:
        data = bytes(base58.b58decode(text.strip()[: 2 * size]))
    except ValueError:
        data = b""
    if len(data) != size:
        raise ChatError(problem)
    return data


def read_key(path: Path) -> SigningKey:
    """Reads a file of solana-keygen: 64 numbers, the seed and the public key."""
    try:
        with path.open("rb") as file:
            numbers = bytes(list(json.loads(file.read(FILE_MAX))))
        key = SigningKey(numbers[:32])
        if bytes(key.verify_key) == numbers[32:]:
            return key
    except (ValueError, TypeError, RecursionError):
        pass
    raise ChatError(f"{path} is not a keypair: use a file that solana-keygen has written")


def prove(source: str, peer: str, name: str) -> Proof:
    """Signs with a keypair file, or asks the user for the signature of an address."""
    since = int(time.time())
    line = claim(peer, name, since)
    if Path(source).exists():
        key = read_key(Path(source))
        return Proof(bytes(key.verify_key), since, key.sign(line.encode()).signature)
    wallet = decode(source, 32, f"--wallet {source} is neither a file nor a Solana address")
    answer = input(f"Sign this line with your wallet:\n{line}\nsignature: ")
    proof = Proof(wallet, since, decode(answer, 64, "a signature has 64 bytes in base58"))
    if not verify(peer, name, proof):
        raise ChatError(f"this is not a signature of {source} for exactly that line")
    return proof
