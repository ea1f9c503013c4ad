client_sources = files(
  'client.c',
  'client_hello.c',
  'client_requests.c',
  'client_route.c',
  'leaders.c',
)
lib_client = static_library('dbr_client', client_sources, include_directories: inc,
  dependencies: [dep_proto], pic: true)
layers += lib_client
