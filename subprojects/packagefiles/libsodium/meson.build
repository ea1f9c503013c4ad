# libsodium, for gcc and clang. The macros are those that its configure script sets.
project('libsodium', 'c', version: '1.0.22', license: 'ISC',
  default_options: ['warning_level=0', 'werror=false'])
os = host_machine.system()
assert(os in ['linux', 'darwin', 'windows'], 'this wrap is not for @0@: install libsodium'.format(os))
subdir('sodium')

# A file for another processor compiles to nothing.
sources = run_command('sh', '-c', 'cd "$0" && find src/libsodium -name "*.c" | LC_ALL=C sort',
  meson.current_source_dir(), check: true).stdout().split()

args = ['-D_GNU_SOURCE', '-DCONFIGURED=1', '-DSODIUM_STATIC',
        '-DNATIVE_@0@_ENDIAN'.format(host_machine.endian().to_upper()), '-fno-strict-aliasing', '-fno-strict-overflow']
have = ['ATOMIC_OPS', 'C11_MEMORY_FENCES', 'C_VARARRAYS', 'GCC_MEMORY_FENCES', 'INLINE_ASM', 'RAISE', 'SYS_PARAM_H']
args += '-DTLS=_Thread_local'
if os != 'windows'
  have += ['ALLOCA_H', 'GETENTROPY', 'GETPID', 'MADVISE', 'MLOCK', 'MMAP', 'MPROTECT', 'NANOSLEEP', 'POSIX_MEMALIGN',
           'PTHREAD', 'SYSCONF', 'SYS_MMAN_H', 'SYS_RANDOM_H', 'WEAK_SYMBOLS']
  have += os == 'linux' ? ['EXPLICIT_BZERO', 'GETAUXVAL', 'GETRANDOM', 'SYS_AUXV_H'] : ['MEMSET_S']
  args += ['-fstack-protector',
           '-DASM_HIDE_SYMBOL=' + (os == 'linux' ? '.hidden' : '.private_extern')]
endif
if host_machine.cpu_family() in ['x86_64', 'aarch64', 'ppc64', 'riscv64'] and host_machine.endian() == 'little'
  have += 'TI_MODE'
endif
if host_machine.cpu_family() == 'x86_64'
  # sodium_init() chooses among these by what the processor has.
  have += ['CPUID', 'MMINTRIN_H', 'EMMINTRIN_H', 'PMMINTRIN_H', 'TMMINTRIN_H', 'SMMINTRIN_H', 'AVXINTRIN_H',
           'AVX2INTRIN_H']
  if os != 'windows' # which has another calling convention
    have += ['AMD64_ASM', 'AVX_ASM', 'CET_H']
    sources += ['src/libsodium/crypto_scalarmult/curve25519/sandy2x/sandy2x.S',
                'src/libsodium/crypto_stream/salsa20/xmm6/salsa20_xmm6-asm.S']
  endif
endif
foreach name : have
  args += '-DHAVE_' + name
endforeach
# The generated version.h includes "export.h", which is in the last folder.
inc = include_directories('.', 'src/libsodium/include', 'src/libsodium/include/sodium')
lib = static_library('sodium', sources, include_directories: [inc, 'sodium'], c_args: args,
  dependencies: os == 'windows' ? declare_dependency(link_args: '-ladvapi32') : dependency('threads'),
  pic: true, gnu_symbol_visibility: 'hidden', override_options: 'c_std=gnu11')
dep_sodium = declare_dependency(link_with: lib, include_directories: inc, compile_args: '-DSODIUM_STATIC')
