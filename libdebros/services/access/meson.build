access_sources = files(
  'access.c',
  'http_token.c',
  'limits.c',
  'losses.c',
  'partitions.c',
  'pools.c',
  'roles.c',
)
lib_access = static_library('dbr_access', access_sources, include_directories: inc, pic: true)
layers += lib_access
