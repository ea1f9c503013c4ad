# Threads, sockets and the public calls.
subdir('tls')
subdir('driver')
subdir('runtime')
subdir('api')
