# SPDX-License-Identifier: BSD-2-Clause
# pip installs the module by pyproject.toml, and Debian's package takes it from here.
EXTRA_DIST += pyproject.toml \
	python/dht/__init__.py \
	python/dht/_asyncio.py \
	python/dht/_blocking.py \
	python/dht/_direct.py \
	python/dht/_engine.py \
	python/dht/_library.py \
	python/dht/_tasks.py \
	python/dht/_values.py \
	python/dht/py.typed \
	debian/python3-dht.install debian/tests/python
