multi_sources = files(
  'base58.c',
  'maddr_proto.c',
  'multiaddr.c',
  'multibase.c',
  'peer_id.c',
)
lib_multi = static_library('dbr_multi', multi_sources, include_directories: inc,
  dependencies: os == 'windows' ? cc.find_library('ws2_32') : [], pic: true)
layers += lib_multi
