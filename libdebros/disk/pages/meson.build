lib_pages = static_library('dbr_pages', files(
  'incoming.c',
  'leader_file.c',
  'page_delta.c',
  'page_encoder.c',
  'page_set.c',
  'page_sum.c',
  'pages.c',
  'proposals.c',
  'value_places.c',
), include_directories: inc, dependencies: [dep_sqlite, dep_proto, dep_threads], pic: true)
layers += lib_pages
