driver_sources = files(
  'address.c',
  'busy_poll.c',
  'clock.c',
  'conn.c',
  'interfaces.c',
  'listen.c',
  'loan.c',
  'loop.c',
  'mailbox.c',
  'multicast.c',
  'name.c',
  os == 'windows' ? 'socket_windows.c' : 'socket_posix.c',
  'source_port.c',
  'tcp.c',
  with_quic ? ['udp.c', 'udp_receive.c', 'udp_send.c', 'udp_socket.c'] : 'udp_absent.c',
  'wake.c',
  'worker.c',
)
lib_driver = static_library('dbr_driver', driver_sources, include_directories: inc,
  dependencies: [dep_uv, dep_threads, os == 'windows' ? cc.find_library('iphlpapi') : []], pic: true)
layers += lib_driver
