# CLI11 is only headers.
project('cli11', version: '2.4.1', license: 'BSD-3-Clause',
  default_options: ['warning_level=0', 'werror=false'])

dep_cli11 = declare_dependency(include_directories: include_directories('include', is_system: true))
