transfer_sources = files(
  'descriptor.c',
  'events.c',
  'job.c',
  'message.c',
  'receiver.c',
  'sender.c',
  'transfer.c',
  'want.c',
  'window.c',
)
lib_transfer = static_library('dbr_transfer', transfer_sources, proto_gen.process('transfer.proto'),
  include_directories: inc, dependencies: [dep_proto], pic: true)
layers += lib_transfer
