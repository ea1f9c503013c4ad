# cmocka, for the tests.
project('cmocka', 'c', version: '1.1.7', license: 'Apache-2.0',
  default_options: ['warning_level=0', 'werror=false'])

have = ['GCC_THREAD_LOCAL_STORAGE', 'INTTYPES_H', 'SIGNAL_H', 'SNPRINTF', 'STRINGS_H', 'UINTPTR_T', 'VSNPRINTF']
if host_machine.system() != 'windows'
  have += ['CLOCK_REALTIME', 'SIGLONGJMP', 'STRSIGNAL', 'STRUCT_TIMESPEC']
endif
args = []
foreach name : have
  args += '-DHAVE_' + name
endforeach
lib = static_library('cmocka', 'src/cmocka.c', include_directories: 'include', c_args: args, build_by_default: false,
  pic: true, gnu_symbol_visibility: 'hidden', override_options: 'c_std=gnu11')
dep_cmocka = declare_dependency(link_with: lib, include_directories: include_directories('include', is_system: true))
