# libyaml.
project('libyaml', 'c', version: '0.2.5', license: 'MIT',
  default_options: ['warning_level=0', 'werror=false'])

sources = []
foreach name : ['api', 'dumper', 'emitter', 'loader', 'parser', 'reader', 'scanner', 'writer']
  sources += 'src' / name + '.c'
endforeach
version = meson.project_version().split('.')
lib = static_library('yaml', sources, include_directories: 'include',
  c_args: ['-DYAML_VERSION_MAJOR=' + version[0], '-DYAML_VERSION_MINOR=' + version[1],
           '-DYAML_VERSION_PATCH=' + version[2], '-DYAML_VERSION_STRING="@0@"'.format(meson.project_version())],
  pic: true, gnu_symbol_visibility: 'hidden', override_options: 'c_std=gnu11')
dep_yaml = declare_dependency(link_with: lib, include_directories: 'include')
