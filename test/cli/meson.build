# The parts of the program that need no node.
if not with_cli
  subdir_done()
endif
test_programs += {'cli_tests': {
  'files': ['bucket', 'byte_text', 'completion', 'config', 'config_bad', 'csv_columns', 'csv_dialect', 'csv_reader', 'diagnosis', 'encoding', 'errors', 'kv_lines', 'lines', 'log', 'manual', 'migration', 'nearest', 'options', 'output', 'params', 'plain_insert', 'script_keeper',
            'archive_replay', 'archiver', 'moment', 'settings', 'splitter', 'sqlite3_script', 'terminal'],
  'ending': '.cpp', 'include_directories': ['cli', 'cpp'],
  'cpp_args': ['-DORIGINAL="' + meson.current_source_dir() / 'original' + '"',
               '-DCONF="' + meson.project_source_root() / 'conf' + '"',
               '-DDOCS="' + meson.project_source_root() / 'docs' + '"'],
  'dependencies': [dep_cli, dep_cmocka, declare_dependency(include_directories: inc)]}}
