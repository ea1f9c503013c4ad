"""The site of `wagtail start`. Each editor creates, publishes, changes and finds pages."""

import os
import subprocess
import sys
from pathlib import Path

import django
import users
from django.apps import apps
from django.core.management import call_command
from django.test import Client


class Wagtail(users.App):
    def __init__(self, database: users.Database) -> None:
        os.mkdir("site")
        subprocess.run(
            [sys.executable, "-m", "wagtail.bin.wagtail", "start", "mysite", "site"],
            check=True,
            stdout=subprocess.DEVNULL,
        )
        setting = f"DATABASES = {{'default': {database.django!r}}}\n"
        Path("site/mysite/settings/local.py").write_text(setting)
        sys.path.append(os.path.abspath("site"))
        os.environ["DJANGO_SETTINGS_MODULE"] = "mysite.settings.dev"
        django.setup()
        call_command("migrate", verbosity=0)
        self.pages = apps.get_model("home.HomePage")
        home = self.pages.objects.get()
        self.clients, self.sections = [], []
        for user in range(users.USERS):
            editor = apps.get_model("auth.User").objects.create_superuser(f"editor{user}")
            self.clients.append(Client())
            self.clients[user].force_login(editor)
            self.sections.append(home.add_child(instance=self.pages(title=f"section{user}")))

    def step(self, user: int, number: int) -> None:
        client, section = self.clients[user], self.sections[user]
        slug = f"page{user}x{number}"
        form = {"title": "Draft", "slug": slug, "action-publish": "yes"}
        answer = client.post(f"/admin/pages/add/home/homepage/{section.pk}/", form)
        assert answer.status_code == 302, answer
        page = self.pages.objects.get(slug=slug)
        answer = client.post(f"/admin/pages/{page.pk}/edit/", {**form, "title": slug})
        assert answer.status_code == 302, answer
        assert slug in client.get(f"/{section.slug}/{slug}/").text
        assert f"/{slug}/" in client.get("/search/", {"query": slug}).text

    def rebuild(self) -> None:
        users.rebuild_with_django(apps.get_model("wagtailcore.Page"), "title")

    def check(self, steps: list[int]) -> None:
        for section, count in zip(self.sections, steps, strict=True):
            pages = self.pages.objects.child_of(section).live()
            assert [page.revisions.count() for page in pages] == [2] * count
        assert not any(apps.get_model("wagtailcore.Page").find_problems())


if __name__ == "__main__":
    users.run(Wagtail)
