# What scripts/package asks about a compiled file. The file is for this
# machine, or from a cross build for arm64. It sources this in the top folder.

arm64_root=$PWD/.deps/arm64/root
arm64_cross_file=$PWD/.deps/arm64/cross.ini

# use_target_of FILE: sets `strip`, and `sysroot`, which is empty for this machine.
use_target_of() {
    sysroot=
    strip=strip
    if [ "$(uname -m)" != aarch64 ] && [[ $(readelf -h "$1") == *AArch64* ]]; then
        sysroot=$arm64_root
        strip=aarch64-linux-gnu-strip
    fi
}
