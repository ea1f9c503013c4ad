lib_log = static_library('dbr_log', 'log.c', 'log_head.c', 'log_loss.c', 'log_read.c',
  'log_recover.c', 'log_runs.c', 'log_settle.c', 'log_spare.c', 'log_vote.c', 'record.c',
  'segment.c', 'vote.c',
  include_directories: inc, dependencies: [dep_proto, dep_threads], pic: true)
layers += lib_log
