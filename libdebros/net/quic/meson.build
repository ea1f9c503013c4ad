# What a build with QUIC has more, or instead: see host/tls.
quic_layers = []
if with_quic
  quic_sources = files(
    'heap.c',
    'ids.c',
    'queue.c',
    'screen.c',
    'send.c',
    'session.c',
    'state.c',
    'stream_output.c',
    'streams.c',
    'transport.c',
  )
  quic_layers += static_library('dbr_quic', quic_sources, include_directories: inc,
    dependencies: dep_ngtcp2, pic: true)
endif
