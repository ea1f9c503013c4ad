conn_sources = files(
  'multistream.c',
  'negotiator.c',
  'noise.c',
  'noise_state.c',
  'stack.c',
  'stack_input.c',
  'stack_session.c',
  'stack_streams.c',
  'yamux.c',
  'yamux_frame.c',
  'yamux_send.c',
  'yamux_state.c',
  'yamux_window.c',
)
lib_conn = static_library('dbr_conn', conn_sources, proto_gen.process('noise_payload.proto'),
  include_directories: inc, dependencies: [dep_proto], pic: true)
layers += lib_conn
