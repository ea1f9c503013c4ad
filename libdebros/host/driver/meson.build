driver_sources = files(
  'address.c',
  'busy_poll.c',
  'clock.c',
  'conn.c',
  'interfaces.c',
  'listen.c',
  'loop.c',
  'mailbox.c',
  'multicast.c',
  'name.c',
  'socket.c',
  'source_port.c',
  'tcp.c',
  'thread.c',
  'wake.c',
  'worker.c',
)
lib_driver = static_library('dbr_driver', driver_sources, include_directories: inc,
  dependencies: [dep_uv, dep_threads], pic: true)
layers += lib_driver
