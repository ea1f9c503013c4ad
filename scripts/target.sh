# What scripts/package and bindings/node/pack ask about a compiled file. The file is for this
# machine, or from a cross build for arm64. They source this in the top folder.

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

# libraries_of FILE: a line with name and path for each shared library that it loads.
libraries_of() {
    if [ -z "$sysroot" ]; then
        ldd "$1"
    else
        qemu-aarch64 -L "$sysroot" "$sysroot/lib/ld-linux-aarch64.so.1" \
            --library-path "$sysroot/usr/lib/aarch64-linux-gnu" --list "$1"
    fi | awk '$2 == "=>" && $1 !~ /ld-linux/ {print $1, $3}'
}

# copy_licence LIBRARY FOLDER: the copyright file of the Debian package that has the library.
copy_licence() {
    local file package
    file=$(realpath "$1")
    if [ -z "$sysroot" ]; then
        package=$(dpkg -S "$file" | sed 's/:.*//')
    else
        package=$(basename "$(grep -l "/${file##*/}\$" "$sysroot"/DEBIAN/*.list)" .list)
    fi
    cp "$sysroot/usr/share/doc/$package/copyright" "$2/$package.txt"
}
