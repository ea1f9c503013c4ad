# What differs between operating systems.
subdir('os')
