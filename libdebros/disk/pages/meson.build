lib_pages = static_library('dbr_pages', files(
  'incoming.c',
  'journal.c',
  'leader_file.c',
  'page_delta.c',
  'page_encoder.c',
  'page_map.c',
  'page_set.c',
  'page_sum.c',
  'pages.c',
  'proposals.c',
  'ranges.c',
  'stage.c',
  'stage_record.c',
  'stage_seal.c',
  'value_places.c',
  'written.c',
), include_directories: inc, dependencies: [dep_sqlite, dep_proto, dep_threads], pic: true)
layers += lib_pages
