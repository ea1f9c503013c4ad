# zstd with its fast levels, and without threads, old formats and the training of dictionaries.
project('zstd', 'c', version: '1.5.7', license: 'BSD-3-Clause',
  default_options: ['warning_level=0', 'werror=false'])

sources = []
foreach folder, names : {
  'common': ['debug', 'entropy_common', 'error_private', 'fse_decompress', 'xxhash', 'zstd_common'],
  'compress': ['fse_compress', 'hist', 'huf_compress', 'zstd_compress', 'zstd_compress_literals',
    'zstd_compress_sequences', 'zstd_compress_superblock', 'zstd_double_fast', 'zstd_fast', 'zstd_ldm',
    'zstd_preSplit'],
  'decompress': ['huf_decompress', 'zstd_ddict', 'zstd_decompress', 'zstd_decompress_block'],
}
  foreach name : names
    sources += 'lib' / folder / name + '.c'
  endforeach
endforeach
args = ['-DZSTD_DISABLE_ASM', '-DZSTD_TRACE=0', '-DZSTDLIB_VISIBLE=', '-DZSTDERRORLIB_VISIBLE=']
foreach strategy : ['GREEDY', 'LAZY', 'LAZY2', 'BTLAZY2', 'BTOPT', 'BTULTRA']
  args += '-DZSTD_EXCLUDE_@0@_BLOCK_COMPRESSOR'.format(strategy)
endforeach
lib = static_library('zstd', sources, c_args: args, pic: true, gnu_symbol_visibility: 'hidden',
  override_options: 'c_std=gnu11')
dep_zstd = declare_dependency(link_with: lib, include_directories: 'lib')
