"""The backend for Django, with the settings and the program of docs/django.md."""
import installed  # isort: skip

import re
import unittest
from datetime import UTC, datetime, timedelta
from zoneinfo import ZoneInfo

import django
import package_test
from debros.django import is_conflict, run_transaction
from django.conf import settings
from django.db import IntegrityError, OperationalError, connection, models, transaction
from django.db.models import F, Value, functions

SETTINGS, PROGRAM = re.findall(r"^```python\n(.*?)^```$",
                               (installed.ROOT / "docs/django.md").read_text(), re.M | re.S)
exec(SETTINGS, page := {})
settings.configure(DATABASES=page["DATABASES"], DEBUG=True,
                   INSTALLED_APPS=["django.contrib.contenttypes"])
django.setup()


class Product(models.Model):
    name = models.CharField(max_length=10, unique=True)
    stock = models.IntegerField(default=3)
    at = models.DateTimeField(null=True)
    more = models.JSONField(null=True)

    class Meta:
        app_label = "shop"


class Sale(models.Model):
    product = models.ForeignKey(Product, models.CASCADE)

    class Meta:
        app_label = "shop"


def setUpModule():
    package_test.setUpModule()
    connection.settings_dict["HOST"] = package_test.folder
    connection.creation.create_test_db(verbosity=0, serialize=False)
    unittest.addModuleCleanup(connection.creation.destroy_test_db, verbosity=0)
    with connection.schema_editor() as editor:
        editor.create_model(Product)
        editor.create_model(Sale)


def value(expression):
    return Product.objects.values_list(expression, flat=True).get()


class Backend(unittest.TestCase):

    def setUp(self):
        self.other = package_test.node.namespace("test_default")
        Sale.objects.all().delete()
        Product.objects.all().delete()
        self.cup = Product.objects.create(name="cup")

    def test_an_unknown_column_is_an_error(self):
        with self.assertRaisesRegex(OperationalError, "no such column: nam"):
            Product.objects.extra(where=['"nam" <> \'cup\'']).update(stock=0)
        with self.assertRaisesRegex(OperationalError, "no such column: nam"):
            connection.cursor().executemany('DELETE FROM shop_product WHERE "nam" <> %s', [[1]])

    def stock(self):
        return self.other.fetch_value("SELECT stock FROM shop_product")

    def rival(self):
        """Has a conflict until the stock is 5."""
        with transaction.atomic():
            cup = Product.objects.get()
            self.other.execute("UPDATE shop_product SET stock = min(stock + 1, 5)")
            Product.objects.update(stock=cup.stock + 10)

    def test_blocks_commit_and_roll_back(self):
        with transaction.atomic():
            exec(PROGRAM, {"Product": Product})
            with self.assertRaises(IntegrityError), transaction.atomic():
                Product.objects.update(stock=0)
                Product.objects.create(name="cup")
            self.assertEqual(self.stock(), 3)
        self.assertEqual(self.stock(), 2)

    def test_a_conflict_runs_the_outermost_block_again(self):
        with self.assertRaises(OperationalError) as caught, transaction.atomic():
            run_transaction(self.rival)
        self.assertTrue(is_conflict(caught.exception))
        run_transaction(self.rival)
        self.assertEqual(self.stock(), 15)

    def test_a_committed_block_never_runs_again(self):
        def work():
            Sale.objects.create(product=self.cup)
            transaction.on_commit(self.rival)
        self.assertRaises(OperationalError, run_transaction, work)
        self.assertEqual(Sale.objects.count(), 1)

    def test_a_migration_keeps_the_rows_that_refer_to_a_table(self):
        Sale.objects.create(product=self.cup)
        new = models.IntegerField(null=True)
        new.set_attributes_from_name("stock")
        for atomic in (True, False):
            with connection.schema_editor(atomic=atomic) as editor:
                editor.alter_field(Product, Product._meta.get_field("stock"), new)
        with self.assertRaises(IntegrityError), connection.schema_editor() as editor:
            editor.execute("DELETE FROM shop_product")
        Product.objects.update(stock=None)
        self.assertIsNone(self.stock())
        self.assertEqual(Sale.objects.get().product, self.cup)
        self.assertEqual(connection.introspection.table_names(),
                         ["django_content_type", "django_migrations", "shop_product", "shop_sale"])

    def test_times_are_those_of_python(self):
        zone = ZoneInfo("Europe/Berlin")
        tick = timedelta(microseconds=1)
        summer = datetime(2024, 3, 31, 1, tzinfo=UTC)
        for at in (summer - tick, summer, datetime(1966, 12, 31, 23, 30, 0, 5, tzinfo=UTC)):
            Product.objects.update(at=at)
            local = at.astimezone(zone)
            self.assertEqual(value(functions.TruncTime("at", tzinfo=zone)), local.time())
            self.assertEqual([value(functions.Extract("at", part, zone))
                              for part in ("iso_year", "week", "iso_week_day")],
                             list(local.isocalendar()))
            self.assertEqual(value(functions.TruncQuarter("at", tzinfo=zone)),
                             datetime(local.year, 1, 1, tzinfo=zone))
            self.assertEqual(value(F("at") + tick + tick - tick), at + tick)
            self.assertEqual(value(F("at") - summer), at - summer)

    def test_functions_that_django_writes_in_python(self):
        self.assertEqual(value(functions.LPad("name", 6, Value("%s"))), "%s%cup")
        self.assertEqual(value(F("stock").bitxor(6)), 5)
        self.assertEqual(Product.objects.order_by("?").first(), self.cup)


if __name__ == "__main__":
    unittest.main()
