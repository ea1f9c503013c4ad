cluster_sources = files(
  'builder.c',
  'commands.c',
  'copy.c',
  'directory.c',
  'duplicate_identity.c',
  'encode.c',
  'groups.c',
  'http_url.c',
  'invite.c',
  'listings.c',
  'member_list.c',
  'members.c',
  'message.c',
  'placement.c',
  'revocation.c',
  'route_text.c',
  'server_id.c',
  'tenancy.c',
  'voters.c',
)
lib_cluster = static_library('dbr_cluster', cluster_sources, proto_gen.process('cluster.proto'),
  include_directories: inc, dependencies: [dep_proto], pic: true)
layers += lib_cluster
