lib_snapshot = static_library('dbr_snapshot', files(
  'export.c',
  'inbox.c',
  'install.c',
  'install_note.c',
  'receive_pages.c',
  'selection.c',
  'send_pages.c',
  'snapshot_file.c',
  'snapshot_store.c',
  'whole_file.c',
  'legacy/receive.c',
  'legacy/take.c',
), include_directories: inc, dependencies: [dep_sqlite_calls, dep_proto, dep_threads], pic: true)
layers += lib_snapshot
