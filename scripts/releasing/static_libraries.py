"""Builds the libraries that only the static program has, into .deps/static/TARGET/.

They are no subprojects: other builds take them from the system, which keeps them up to date.
"""

import fcntl
import hashlib
import platform
import re
import shutil
from dataclasses import dataclass
from pathlib import Path

from . import wraps
from .project import JOBS, ROOT, ZIG, has_text, run
from .targets import Target


@dataclass(frozen=True)
class Library:
    name: str
    script: str  # for bash, in the folder of the source
    packages: dict[str, str]  # for pkg-config, with all that a static link needs


PRELUDE = """
export CC="zig cc -target $triple" CXX="zig c++ -target $triple" AR="zig ar" RANLIB="zig ranlib"
export CFLAGS="-O2 -fstack-protector-strong" CPPFLAGS=-I$prefix/include LDFLAGS=-L$prefix/lib
export PKG_CONFIG_LIBDIR=$prefix/pkgconfig CC_FOR_BUILD=cc CCACHE_DISABLE=1 CONFIG_SHELL=/bin/sh
configure() {
    sh configure --build=$here --host=$triple --prefix=$prefix --libdir=$prefix/lib \
        --disable-shared --enable-static --with-pic --disable-dependency-tracking "$@"
}
"""
LIBRARIES = [
    # Nettle's own small GMP is slower, and its time depends on the secrets.
    Library(
        "gmp",
        """mkdir -p doc && touch doc/Makefile.in  # Debian has removed the manual
        configure CXX=no
        make install SUBDIRS='mpn mpz mpq mpf printf scanf rand'""",
        {},
    ),
    Library(
        "nettle",
        """configure --enable-fat --disable-documentation --disable-openssl CXX=false
        make install-static install-headers""",
        {"nettle": "-lnettle", "hogweed": "-lhogweed -lnettle -lgmp"},
    ),
    # Only S3 needs a trust store, and cli/archive/curl_library.cpp finds that of the system.
    Library(
        "gnutls",
        """configure --with-included-{libtasn1,unistring} --with-default-trust-store-file=no \
            --disable-{doc,tools,cxx,tests,nls,libdane,gost,gcc-warnings,maintainer-mode} \
            --without-{p11-kit,idn,tpm,tpm2,zlib,brotli,zstd} --sysconfdir=/etc CXX=no
        make -C gl
        make -C lib
        make -C lib install""",
        {"gnutls": "-lgnutls -lhogweed -lnettle -lgmp"},
    ),
    Library(
        "ngtcp2",
        """cp -r {lib,crypto}/includes/ngtcp2 $prefix/include
        for file in lib/*.c crypto/shared.c crypto/gnutls/gnutls.c; do
            $CC $CFLAGS $CPPFLAGS -Ilib -Icrypto -D_GNU_SOURCE -DBUILDING_NGTCP2 -c $file \
                -DHAVE_{ARPA_INET,NETINET_IN,BYTESWAP,ENDIAN,UNISTD}_H \
                -DHAVE_{DECL_BE64TOH,DECL_BSWAP_64,EXPLICIT_BZERO}
        done
        $AR rcs libngtcp2.a *.o
        cp libngtcp2.a $prefix/lib""",
        {"libngtcp2": "-lngtcp2", "libngtcp2_crypto_gnutls": "-lngtcp2"},
    ),
    Library(
        "ncurses",
        """configure --with-termlib --disable-{widec,root-environ} --with-build-cc=cc \
            --without-{ada,cxx,cxx-binding,debug,manpages,progs,tests,gpm} \
            --with-terminfo-dirs=/etc/terminfo:/lib/terminfo:/usr/share/terminfo \
            --with-default-terminfo-dir=/etc/terminfo
        make -C include
        make -C ncurses sources
        make -C ncurses ../lib/libtinfo.a
        cp include/{curses,ncurses_dll,term,termcap,unctrl}.h $prefix/include
        cp lib/libtinfo.a $prefix/lib""",
        {},
    ),
    Library(
        "libedit",
        """configure --disable-examples CPPFLAGS="$CPPFLAGS -include stdc-predef.h"
        make -C src install""",
        {"libedit": "-ledit -ltinfo"},
    ),
    # With musl's malloc(), a read takes twice the time. As C++, its `new` can throw.
    # Without __USE_ISOC11, it leaves aligned_alloc() to musl, and its free() then crashes.
    Library(
        "mimalloc",
        """$CXX -O2 -DNDEBUG -DMI_MALLOC_OVERRIDE -fno-builtin-malloc -ftls-model=initial-exec \
            -D__USE_ISOC11 -Wno-date-time -Iinclude -x c++ -c src/static.c -o static.o
        $AR rcs $prefix/lib/libmimalloc.a static.o""",
        {"mimalloc": "-lmimalloc -pie"},
    ),
    Library(
        "pugixml",
        """$CXX $CFLAGS -DPUGIXML_NO_XPATH -c src/pugixml.cpp -o pugixml.o
        $AR rcs $prefix/lib/libpugixml.a pugixml.o
        cp src/*.hpp $prefix/include""",
        {"pugixml": "-lpugixml"},
    ),
    # Only HTTP/1.1 and TLS.
    Library(
        "curl",
        """configure --with-gnutls --enable-unity --without-ca-{bundle,path} \
            --without-{zlib,brotli,zstd,libpsl,libgsasl,libidn2,nghttp2,ngtcp2} \
            --disable-{ftp,file,ipfs,ldap,rtsp,dict,telnet,tftp,pop3,imap,smb,smtp,gopher} \
            --disable-{mqtt,websockets,cookies,doh,mime,form-api,netrc,alt-svc,hsts,ntlm} \
            --disable-{digest,kerberos,negotiate}-auth --disable-{unix-sockets,docs} \
            ac_cv_func_memset_explicit=no  # GnuTLS has one, but no header
        make -C lib install
        make -C include install""",
        {"libcurl": "-lcurl -lgnutls -lhogweed -lnettle -lgmp"},
    ),
]
WRAPS = [f"static/{library.name}" for library in LIBRARIES]


def install(library: Library, archive: Path, target: Target, prefix: Path) -> None:
    print(f"building {library.name} for {target.name}", flush=True)
    variables = [f"triple={target.triple}", f"here={platform.machine()}-linux-gnu"]
    variables += [f"prefix={prefix}", f"PATH={ZIG.parent}:/usr/bin:/bin", f"MAKEFLAGS=-j{JOBS}"]
    work = prefix / "work"  # after a failure it stays, with config.log
    shutil.rmtree(work, ignore_errors=True)
    work.mkdir()
    run("tar", "-xf", archive, "-C", work, "--strip-components=1", "--no-same-owner")
    run("env", *variables, "bash", "-ec", PRELUDE + library.script, cwd=work, quiet=True)
    shutil.rmtree(work)
    for file in prefix.glob("lib/*.la"):
        file.unlink()  # it has the path of this checkout
    version = re.findall(r"_([\d.]*\d)", archive.name)[0]
    for name, flags in library.packages.items():
        (prefix / f"pkgconfig/{name}.pc").write_text(
            f"Name: {name}\nDescription: static\nVersion: {version}\n"
            f"Cflags: -I${{pcfiledir}}/../include\nLibs: -L${{pcfiledir}}/../lib {flags}\n"
        )


def build(target: Target) -> Path:
    """Returns the folder for pkg-config. A change of one library also builds the later ones."""
    prefix = ROOT / ".deps/static" / target.name
    for name in "include", "lib", "pkgconfig":
        (prefix / name).mkdir(parents=True, exist_ok=True)
    state = hashlib.sha256((ROOT / "scripts/zig-requirements.txt").read_bytes())
    with (prefix / "lock").open("w") as lock:
        fcntl.flock(lock, fcntl.LOCK_EX)
        for library, archive in zip(LIBRARIES, wraps.archives(*WRAPS), strict=True):
            state.update(repr((PRELUDE, library)).encode() + archive.read_bytes())
            stamp = prefix / f"{library.name}.built"
            if not has_text(stamp, state.hexdigest()):
                stamp.unlink(missing_ok=True)
                install(library, archive, target, prefix)
                stamp.write_text(state.hexdigest())
    return prefix / "pkgconfig"
