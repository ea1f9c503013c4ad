lib_tls = static_library('dbr_tls', 'absent.c', include_directories: inc, pic: true)
layers += lib_tls
