"""The parts of bench/compare-sizes."""
