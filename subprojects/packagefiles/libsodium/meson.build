# libsodium, for gcc and clang on Linux. The macros are those that its configure script sets.
project('libsodium', 'c', version: '1.0.22', license: 'ISC',
  default_options: ['warning_level=0', 'werror=false'])
if host_machine.system() != 'linux'
  error('this wrap builds libsodium for Linux, not for @0@: install libsodium'.format(host_machine.system()))
endif
cc = meson.get_compiler('c')
subdir('sodium')

# The hash of the wrap fixes this list. A file for another processor compiles to nothing.
sources = run_command('sh', '-c', 'cd "$0" && find src/libsodium -name "*.c" | LC_ALL=C sort',
  meson.current_source_dir(), check: true).stdout().split()

have = ['ALLOCA_H', 'ATOMIC_OPS', 'C11_MEMORY_FENCES', 'C_VARARRAYS', 'GCC_MEMORY_FENCES', 'GETAUXVAL',
        'GETPID', 'INLINE_ASM', 'MADVISE', 'MLOCK', 'MMAP', 'MPROTECT', 'NANOSLEEP', 'POSIX_MEMALIGN',
        'PTHREAD', 'RAISE', 'SYSCONF', 'SYS_AUXV_H', 'SYS_MMAN_H', 'SYS_PARAM_H', 'WEAK_SYMBOLS']
foreach name : ['explicit_bzero', 'getentropy', 'getrandom']
  have += cc.has_function(name) ? name.to_upper() : []
endforeach
foreach name : ['cet.h', 'sys/random.h']
  have += cc.has_header(name) ? name.underscorify().to_upper() : []
endforeach
if cc.has_type('__int128') and host_machine.endian() == 'little'
  have += 'TI_MODE'
endif
if host_machine.cpu_family() == 'x86_64'
  # sodium_init() chooses among these by what the processor has.
  have += ['AMD64_ASM', 'AVX_ASM', 'CPUID', 'MMINTRIN_H', 'EMMINTRIN_H', 'PMMINTRIN_H', 'TMMINTRIN_H',
           'SMMINTRIN_H', 'AVXINTRIN_H', 'AVX2INTRIN_H']
  sources += ['src/libsodium/crypto_scalarmult/curve25519/sandy2x/sandy2x.S',
              'src/libsodium/crypto_stream/salsa20/xmm6/salsa20_xmm6-asm.S']
endif

args = ['-D_GNU_SOURCE', '-DCONFIGURED=1', '-DSODIUM_STATIC', '-DTLS=_Thread_local', '-DASM_HIDE_SYMBOL=.hidden',
        '-DNATIVE_@0@_ENDIAN'.format(host_machine.endian().to_upper()),
        '-fno-strict-aliasing', '-fno-strict-overflow', '-fstack-protector']
foreach name : have
  args += '-DHAVE_' + name
endforeach
# The generated version.h includes "export.h", which is in the last folder.
inc = include_directories('.', 'src/libsodium/include', 'src/libsodium/include/sodium')
lib = static_library('sodium', sources, include_directories: [inc, 'sodium'], c_args: args,
  dependencies: dependency('threads'), pic: true, gnu_symbol_visibility: 'hidden',
  override_options: 'c_std=gnu11')
dep_sodium = declare_dependency(link_with: lib, include_directories: inc)
