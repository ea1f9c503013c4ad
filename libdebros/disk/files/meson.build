files_sources = files('atomic_file.c', 'clofork.c', 'fs.c', 'journal.c', 'local.c', 'move.c',
  'node_file.c', 'path.c', 'subfolder.c')
if os == 'windows'
  files_sources += files('calls_windows.c', 'denied_windows.c', 'fs_windows.c', 'path_windows.c',
    'user_file_windows.c')
else
  files_sources += files('calls_posix.c', 'denied.c', 'fs_posix.c', 'lock.c', 'user_file_posix.c')
endif
lib_files = static_library('dbr_files', files_sources, include_directories: inc, pic: true,
  dependencies: os == 'windows' ? cc.find_library('advapi32') : [])
layers += lib_files
