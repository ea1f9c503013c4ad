foreach name : ['__init__.py', 'base.py', 'compiler.py', 'operations.py']
  python_package += fs.copyfile(name, install: install_python, install_dir: package_dir / 'django', install_tag: 'python-runtime')
endforeach
