os_sources = files('clock.c', 'parking.c', 'process.c', 'search.c', 'thread.c')
if os == 'windows'
  os_sources += files('clock_windows.c', 'library_windows.c', 'mutex_windows.c', 'process_windows.c',
    'thread_windows.c', 'wake_pair_windows.c')
else
  os_sources += files('clock_posix.c', 'library_posix.c', 'mutex_posix.c', 'process_posix.c',
    'stack_posix.c', 'thread_posix.c', 'wake_pair_posix.c')
endif
os_sources += files(os == 'linux' and not get_option('portable') ? 'usage_linux.c' : 'usage_portable.c')
lib_os = static_library('dbr_os', os_sources, include_directories: inc, pic: true,
  implicit_include_directories: false, # Windows has a process.h too
  dependencies: [dep_uv, dep_math, dep_threads, cc.find_library(os == 'windows' ? 'ws2_32' : 'dl', required: false)])
layers += lib_os
