sessions_sources = files(
  'result_cursor.c',
  'watch.c',
  'streams/message.c',
  'streams/reader.c',
  'streams/steps.c',
  'streams/take.c',
  'tx/history.c',
  'tx/steps.c',
  'tx/transaction.c',
)
lib_sessions = static_library('dbr_sessions', sessions_sources, include_directories: inc,
  dependencies: [dep_proto], pic: true)
layers += lib_sessions
