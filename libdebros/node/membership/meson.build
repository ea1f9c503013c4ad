membership_sources = files(
  'advertised.c',
  'checks.c',
  'clients.c',
  'connection_shares.c',
  'event_log.c',
  'fellows.c',
  'group_view.c',
  'health.c',
  'host_health.c',
  'joins.c',
  'learner.c',
  'membership.c',
  'other_clusters.c',
  'peer_health.c',
  'pool_health.c',
  'reach.c',
  'relay_health.c',
  'replica_health.c',
  'tenants.c',
)
lib_membership = static_library('dbr_membership', membership_sources, include_directories: inc,
  dependencies: [dep_proto], pic: true)
layers += lib_membership
