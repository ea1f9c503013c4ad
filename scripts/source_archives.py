"""Downloads archives of sources, for scripts/wrap-source and scripts/sqlite-source.

On Debian they come only by apt. Nothing here needs root, or changes a setting of the system.
It runs before anything is installed: so it needs only Python 3.8.
"""

from __future__ import annotations

import contextlib
import hashlib
import http.client
import shutil
import subprocess
import sys
import tempfile
import urllib.request
from collections.abc import Iterator
from pathlib import Path

ROOT = Path(__file__).resolve().parents[1]
CACHE = ROOT / "subprojects/packagecache"
KEYRING = "/usr/share/keyrings/debian-archive-keyring.gpg"
MAX_ARCHIVE_BYTES = 100 << 20
TIMEOUT_S = 30


def say(text: str) -> None:
    for line in text.splitlines():
        print(f"{Path(sys.argv[0]).name}: {line}", file=sys.stderr)


def os_release(key: str) -> str:
    with contextlib.suppress(OSError):
        for line in Path("/etc/os-release").read_text(encoding="utf-8").splitlines():
            if line.startswith(key + "="):
                return line.partition("=")[2].strip('"')
    return ""


def is_debian() -> bool:
    return os_release("ID") == "debian"


def has_hash(file: Path, sha256: str) -> bool:
    if not file.is_file():
        return False
    if hashlib.sha256(file.read_bytes()).hexdigest() != sha256:
        say(f"{file} does not have the SHA-256 {sha256}")
        return False
    return True


def version_of(archive: Path) -> str:
    return archive.name.partition("_")[2].partition(".orig")[0]


def newer_folder(filename: str) -> Path:
    return CACHE / f"{filename}.newer"


def cached(filename: str, sha256: str) -> Path | None:
    """The archive of a wrap, or the newer one that apt has brought in its place."""
    if has_hash(CACHE / filename, sha256):
        return CACHE / filename
    return max(newer_folder(filename).glob("*.orig.tar.*"), default=None)


@contextlib.contextmanager
def work_folder() -> Iterator[Path]:
    with tempfile.TemporaryDirectory() as name:
        Path(name).chmod(0o755)  # apt downloads as another user
        yield Path(name)


def succeeds(folder: Path, *command: str) -> bool:
    """Runs the command there. Only a failure shows the end of its output."""
    try:
        subprocess.check_output(command, cwd=folder, stderr=subprocess.STDOUT)
    except subprocess.CalledProcessError as error:
        say("\n".join(error.output.decode(errors="replace").splitlines()[-20:]))
    except OSError as error:
        say(f"cannot run {command[0]}: {error.strerror}")
    else:
        return True
    return False


def apt_uris(*filters: str) -> list[str]:
    command = ["apt-get", "indextargets", "--format", "$(REPO_URI)", *filters]
    return subprocess.run(command, capture_output=True, text=True, check=False).stdout.split()


def mirrors() -> list[str]:
    release = os_release("VERSION_CODENAME")
    uris = apt_uris("--no-release-info", "Component: main", f"Release: {release}")
    # Only the lists know whose archive it is. They are slow to read, and containers lack them.
    return uris if len(set(uris)) == 1 else apt_uris("Label: Debian") + uris


def from_apt(folder: Path, release: str, packages: list[str]) -> None:
    """Uses the system's mirror and proxy, but sources and lists of its own."""
    uris = mirrors()
    if not uris:
        say("apt knows no mirror of Debian")
        return
    for name in "lists/partial", "empty":
        (folder / name).mkdir(parents=True)
    source = f"deb-src [signed-by={KEYRING}] {uris[0]} {release} main\n"
    (folder / "sources.list").write_text(source)
    (folder / "apt.conf").write_text(f"""
#clear APT::Update;
#clear APT::Default-Release;
Dir::Etc::SourceList "{folder}/sources.list";
Dir::Etc::SourceParts "{folder}/empty";
Dir::State::Lists "{folder}/lists";
Dir::State::status "/dev/null";
Dir::Cache "{folder}";
Acquire::Retries "3";
Acquire::AllowInsecureRepositories "false";
""")
    apt = ["apt-get", "-qq", "-c", "apt.conf"]
    download = ["source", "--only-source", "--download-only", "--tar-only", *packages]
    if succeeds(folder, *apt, "update") and not succeeds(folder, *apt, *download):
        for file in folder.glob("*.orig.*"):
            file.unlink()  # apt may not have checked it


def from_url(file: Path, url: str) -> None:
    # The Python of python.org has no root certificates on macOS.
    if shutil.which("curl"):
        limits = ["--connect-timeout", str(TIMEOUT_S), "--max-time", "600"]
        succeeds(file.parent, "curl", "-fsSL", *limits, "-o", file.name, url)
        return
    try:
        with urllib.request.urlopen(url, timeout=TIMEOUT_S) as answer:
            file.write_bytes(answer.read(MAX_ARCHIVE_BYTES))
    except (OSError, http.client.HTTPException) as error:
        say(f"cannot download {url}: {error}")
