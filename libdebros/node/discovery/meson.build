discovery_sources = files(
  'dht_part.c',
  'discovery.c',
  'mdns_link.c',
  'offers.c',
  'peer_cache.c',
)
lib_discovery = static_library('dbr_discovery', discovery_sources, include_directories: inc,
  dependencies: [dep_proto], c_args: control_plane_args, pic: true)
layers += lib_discovery
