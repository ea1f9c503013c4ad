# uthash is only headers.
project('uthash', version: '2.3.0', license: 'BSD-1-Clause',
  default_options: ['warning_level=0', 'werror=false'])

dep_uthash = declare_dependency(include_directories: include_directories('src', is_system: true))
