"""Loads the plugin of SQLAlchemy's tests, as its README.dialects.rst says."""
import pytest
from sqlalchemy.dialects import registry

registry.register("debros", "debros.sqlalchemy", "Dialect")
# The suite writes the driver into the URL, and chooses the engine for asyncio by it.
registry.register("debros.debros", "debros.sqlalchemy", "Dialect")
registry.register("debros.asyncio", "debros.sqlalchemy", "AsyncDialect")
pytest.register_assert_rewrite("sqlalchemy.testing.assertions")

from sqlalchemy.testing.plugin.pytestplugin import *  # noqa: E402, F403
