# sodium.h includes "sodium/version.h". The numbers are those of configure.ac.
configure_file(input: '../src/libsodium/include/sodium/version.h.in', output: 'version.h',
  configuration: {'VERSION': meson.project_version(), 'SODIUM_LIBRARY_VERSION_MAJOR': 26,
                  'SODIUM_LIBRARY_VERSION_MINOR': 4, 'SODIUM_LIBRARY_MINIMAL_DEF': ''})
