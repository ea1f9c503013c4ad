# The node as one state machine.
subdir('group')
subdir('core')
subdir('requests')
subdir('messaging')
subdir('client')
subdir('membership')
subdir('discovery')
subdir('directory')
