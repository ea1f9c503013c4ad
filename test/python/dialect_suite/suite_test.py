"""SQLAlchemy's tests for dialects, unchanged."""
from sqlalchemy.testing.suite import *  # noqa: F403
