"""Keys as text and access codes with white space, in the package and in its drivers."""
import installed  # noqa: F401  # isort: skip

import os
import pathlib
import pprint
import tempfile
import traceback
import unittest

import debros
import debros.dbapi
import django.conf
import django.db
import sqlalchemy

CALLER = "SELECT debros_caller()"


class Secrets(unittest.TestCase):

    @classmethod
    def setUpClass(cls):
        cls.folder = cls.enterClassContext(tempfile.TemporaryDirectory())
        cls.node = cls.enterClassContext(
            debros.Node(cls.folder, create=True, listen=["/ip4/127.0.0.1/tcp/0"]))
        cls.address = cls.node.addresses[0]
        cls.file = pathlib.Path(cls.folder, "app.key")
        cls.peer = debros.new_identity(cls.file)
        cls.key = debros.export_identity(cls.file)
        cls.code = cls.node.access_code("default", "reader", uses=5)
        cls.node.grant("default", "reader", cls.peer)

    def assert_hidden(self, text):
        for secret in self.key, self.code:
            self.assertNotIn(secret[40:55], text)

    def test_every_form_of_a_key_works_for_several_connections(self):
        ours, theirs = os.pipe()
        self.addCleanup(os.close, ours)
        os.write(theirs, self.key.encode())
        os.close(theirs)
        code = f"\u00a0{self.code[:72]}\r\n{self.code[72:]}\n"
        pipes = [] if os.name == "nt" else [f"/dev/fd/{ours}"]  # Windows has no name for it
        for key in self.key, f" {self.key}\r\n", self.file.read_bytes(), *pipes:
            self.assertEqual(debros.identity(key), self.peer)
            for node in self.address, code:
                with debros.connect(node, identity=key) as db:
                    self.assertEqual(db.fetch_value(CALLER), self.peer)
        self.assert_hidden(repr([self.key]))

    def test_a_new_cluster_has_the_given_key(self):
        folder = pathlib.Path(self.folder, "keyless")
        for _ in range(2):
            with debros.Node(folder, create=True, identity_path=self.key,
                             listen=["/ip4/127.0.0.1/tcp/0"]) as node:
                self.assertEqual(node.fetch_value(CALLER), self.peer)
        self.assertFalse((folder / "identity.key").exists())

    def test_no_error_shows_a_secret(self):
        for text in self.key[:-3], f'"{self.key}"', self.code[1:], f"'{self.code * 3}'":
            for call in (lambda s: debros.connect(s).open(),
                         lambda s: debros.connect([s]).open(),
                         lambda s: debros.connect(self.address, identity=s).open(),
                         lambda s: debros.connect(self.code, identity=s).open(),
                         lambda s: debros.connect(self.address, log_level=s).open(),
                         lambda s: debros.Node(s, create=True).open(),
                         debros.dbapi.connect,
                         lambda s: sqlalchemy.create_engine(f"debros:///{s}").connect(),
                         lambda s: sqlalchemy.create_engine(f"debros://?{s}=1"),
                         lambda s: sqlalchemy.create_engine(f"debros://?retry_delay={s}"),
                         lambda s: self.node.grant("default", "reader", s),
                         debros.identity, debros.new_identity):
                try:
                    call(text)
                except Exception as error:
                    self.assert_hidden("".join(traceback.format_exception(error)))
                else:
                    self.fail("no error")

    def test_the_bytes_of_a_key_file_in_a_variable_are_refused(self):
        raw = (b"\x08\x01\x12\x40" + b"\xf3k" * 32).decode(errors="surrogateescape")
        for node in self.address, self.code:
            with self.assertRaisesRegex(debros.InvalidError, "identity export"):
                debros.connect(node, identity=raw).open()

    def test_sqlalchemy(self):
        for url in (f"debros://?node={self.code}&identity={self.key}",
                    f"debros://:{self.key}@/?node={self.address}"):
            engine = sqlalchemy.create_engine(url)
            self.addCleanup(engine.dispose)
            with engine.connect() as connection:
                self.assertEqual(connection.exec_driver_sql(CALLER).scalar(), self.peer)
            self.assert_hidden(f"{engine!r} {engine.url} {engine.url.set(database='x')!r}")
            self.assertIn(self.key, engine.url.render_as_string(hide_password=False))

    def test_django(self):
        both = {"ENGINE": "debros.django", "NAME": "default"}
        key = self.key.encode().decode()  # a plain str
        django.conf.settings.configure(DATABASES={
            "default": {**both, "HOST": self.code, "OPTIONS": {"identity": key}},
            "other": {**both, "HOST": self.address, "PASSWORD": key}})
        django.setup()
        for db in django.db.connections.all():
            self.addCleanup(db.close)
            with db.cursor() as cursor:
                cursor.execute(CALLER)
                self.assertEqual(cursor.fetchone()[0], self.peer)
            words, variables = db.client.settings_to_cmd_args_env(db.settings_dict, [])
            self.assert_hidden(" ".join(words))
            self.assertEqual(variables["DEBROS_IDENTITY"], key)
        self.assert_hidden(pprint.pformat(django.conf.settings.DATABASES["default"]))


if __name__ == "__main__":
    unittest.main()
