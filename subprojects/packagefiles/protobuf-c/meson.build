# The runtime of protobuf-c, without the compiler protoc-c.
project('protobuf-c', 'c', version: '1.5.1', license: 'BSD-2-Clause',
  default_options: ['warning_level=0', 'werror=false'])

# It shifts the bits of a long tag out of an int, and copies 0 bytes from NULL.
args = ['-fwrapv', '-fno-sanitize=shift,nonnull-attribute']
lib = static_library('protobuf-c', 'protobuf-c/protobuf-c.c',
  c_args: [args, host_machine.endian() == 'big' ? '-DWORDS_BIGENDIAN' : []],
  pic: true, gnu_symbol_visibility: 'hidden', override_options: 'c_std=c11')
dep_proto = declare_dependency(link_with: lib, include_directories: '.')
