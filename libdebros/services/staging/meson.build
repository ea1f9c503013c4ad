staging_sources = files(
  'changes.c',
  'message.c',
  'offers.c',
  'receiver.c',
  'sender.c',
  'staging.c',
)
lib_staging = static_library('dbr_staging', staging_sources, proto_gen.process('staging.proto'),
  include_directories: inc, dependencies: [dep_proto], pic: true)
layers += lib_staging
