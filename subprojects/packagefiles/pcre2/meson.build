# PCRE2 for UTF-8, with its default limits. libdebros does not use its JIT compiler.
project('pcre2', 'c', version: '10.48', license: 'BSD-3-Clause WITH PCRE2-exception',
  default_options: ['warning_level=0', 'werror=false'])

configure_file(input: 'src/pcre2.h.generic', output: 'pcre2.h', copy: true)
configure_file(input: 'src/config.h.generic', output: 'config.h', copy: true)
sources = [configure_file(input: 'src/pcre2_chartables.c.dist', output: 'pcre2_chartables.c', copy: true)]
# No fixed list: scripts/wrap-source can bring a newer version.
unused = ['convert', 'dfa_match', 'dftables', 'fuzzsupport', 'jit_compile', 'jit_test', 'maketables', 'serialize']
foreach file : run_command('sh', '-c', 'cd "$0" && LC_ALL=C ls src/pcre2_*.c', meson.current_source_dir(),
                           check: true).stdout().split()
  sources += file.replace('src/pcre2_', '').replace('.c', '') in unused ? [] : file
endforeach
lib = static_library('pcre2-8', sources, include_directories: 'src',
  c_args: ['-DHAVE_CONFIG_H', '-DHAVE_BUILTIN_MUL_OVERFLOW', '-DPCRE2_CODE_UNIT_WIDTH=8', '-DPCRE2_STATIC',
           '-DSUPPORT_PCRE2_8', '-DSUPPORT_UNICODE'],
  pic: true, gnu_symbol_visibility: 'hidden', override_options: 'c_std=gnu11')
dep_pcre2 = declare_dependency(link_with: lib, include_directories: '.', compile_args: '-DPCRE2_STATIC')
