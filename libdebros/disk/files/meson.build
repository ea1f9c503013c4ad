lib_files = static_library('dbr_files', 'atomic_file.c', 'clofork.c', 'denied.c', 'fs.c', 'fs_posix.c',
  'lock.c', 'path.c', 'subfolder.c', include_directories: inc, pic: true)
layers += lib_files
