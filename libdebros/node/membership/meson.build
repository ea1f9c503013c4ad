membership_sources = files(
  'advertised.c',
  'clients.c',
  'connection_shares.c',
  'event_log.c',
  'group_peers.c',
  'group_view.c',
  'hubs.c',
  'introductions.c',
  'joins.c',
  'learner.c',
  'membership.c',
  'old_image.c',
  'other_clusters.c',
  'reach.c',
  'removed_voters.c',
  'tenants.c',
  'wall_clocks.c',
)
lib_membership = static_library('dbr_membership', membership_sources, include_directories: inc,
  dependencies: [dep_proto], c_args: control_plane_args, pic: true)
layers += lib_membership
