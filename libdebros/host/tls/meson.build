# Also for the Node.js package, which has no QUIC in any build.
lib_tls_absent = static_library(with_quic ? 'dbr_tls_absent' : 'dbr_tls', 'absent.c',
  include_directories: inc, pic: true, build_by_default: not with_quic)
if with_quic
  quic_layers += static_library('dbr_tls', 'certificate.c', 'handshake.c', 'tls.c',
    include_directories: inc, dependencies: dep_quic, pic: true)
endif
layers += with_quic ? quic_layers : lib_tls_absent
