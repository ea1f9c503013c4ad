"""A new Django project with its admin site, by Django's own commands. try_wheel.py runs it."""

import contextlib
import subprocess
import sys
import tempfile

import debros

SETTINGS = """
DATABASES = {"default": {"ENGINE": "debros.django", "HOST": BASE_DIR / "db", "NAME": "default"}}
ALLOWED_HOSTS = ["testserver"]
"""
VISIT = """
from django.contrib.auth.models import User
from django.test import Client
User.objects.create_superuser("ada", password="secret")
client = Client()
assert client.post("/admin/login/", dict(username="ada", password="secret")).status_code == 302
assert client.post("/admin/auth/group/add/", dict(name="editors")).status_code == 302
assert "editors" in client.get("/admin/auth/group/?q=edit").text
"""


def python(*arguments: str) -> None:
    subprocess.run([sys.executable, *arguments], check=True, timeout=300)


with tempfile.TemporaryDirectory() as folder, contextlib.chdir(folder):
    python("-m", "django", "startproject", "shop", ".")
    with open("shop/settings.py", "a", encoding="utf-8") as file:
        file.write(SETTINGS)
    with debros.Node("db", create=True, listen=["/ip4/127.0.0.1/tcp/0"]) as node:
        python("manage.py", "migrate", "-v0")
        python("manage.py", "shell", "-v0", "-c", VISIT)
        assert node.execute("SELECT name FROM auth_group") == [("editors",)]
