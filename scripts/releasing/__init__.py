"""The parts of scripts/release and scripts/cross. See docs/internals/release.md."""
