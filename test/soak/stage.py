"""What runner.py needs to know about a stage of the soak."""

import dataclasses
import hashlib


@dataclasses.dataclass
class Stage:
    """The commands are lines of bash. They run in the root of the repository."""

    name: str
    about: str
    needs: list[str]  # the stage ends if one of these commands fails
    checks: list[str]  # all of these run
    limit_per_command: bool = False

    @property
    def family(self) -> str:
        head, _, tail = self.name.rpartition("-")
        return head if tail.isdigit() else self.name

    @property
    def key(self) -> str:
        """A run with fewer seeds or seconds has another key."""
        digest = hashlib.sha256(repr((self.needs, self.checks)).encode())
        return f"{self.name}.{digest.hexdigest()[:12]}"
