"""The systems for which zig builds. Their names are those of npm."""

from dataclasses import dataclass


@dataclass(frozen=True)
class Target:
    name: str
    triple: str  # With it, zig uses only the instructions that each such processor has.
    system: str  # as Meson calls it

    @property
    def cpu(self) -> str:
        return self.triple.split("-")[0]

    @property
    def machine(self) -> str:
        """The name without the C library."""
        return "-".join(self.name.split("-")[:2])

    @property
    def is_musl(self) -> bool:
        return self.triple.endswith("-musl")

    @property
    def program_target(self) -> "Target | None":
        """Whose program the packages have. The static one runs on each Linux."""
        if self.system == "windows":
            return None
        return TARGETS[self.name.replace("glibc", "musl")]


TARGETS = {
    target.name: target
    for target in [
        Target("linux-x64-musl", "x86_64-linux-musl", "linux"),
        Target("linux-x64-glibc", "x86_64-linux-gnu.2.28", "linux"),
        Target("linux-arm64-musl", "aarch64-linux-musl", "linux"),
        Target("linux-arm64-glibc", "aarch64-linux-gnu.2.28", "linux"),
        Target("win32-x64", "x86_64-windows-gnu", "windows"),
        Target("darwin-arm64", "aarch64-macos.13.3", "darwin"),
        Target("darwin-x64", "x86_64-macos.13.3", "darwin"),
    ]
}
