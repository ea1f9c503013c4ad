base_sources = files(
  'alloc.c',
  'arena.c',
  'buf.c',
  'check.c',
  'detail.c',
  'err.c',
  'event.c',
  'exhaustion.c',
  'log_limit.c',
  'logger.c',
  'proto.c',
  'reader.c',
  'ring.c',
  'rng.c',
  'schedule.c',
  'text.c',
  'secret/secret.c',
  'secret/token.c',
  'stats/histogram.c',
  'stats/window.c',
)
if get_option('failpoints')
  base_sources += files('failpoint.c')
endif
lib_base = static_library('dbr_base', base_sources, include_directories: inc,
  dependencies: [dep_proto], pic: true)
layers += lib_base
