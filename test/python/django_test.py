"""The backend for Django, with the settings and the program of docs/use/django.md."""
import installed  # isort: skip

import contextlib
import functools
import hashlib
import itertools
import os
import re
import unittest
import unittest.mock
from datetime import UTC, date, datetime, timedelta, timezone
from zoneinfo import ZoneInfo

import django
import package_test
from debros.django import is_conflict, run_transaction
from django.conf import settings
from django.core import signals
from django.core.exceptions import ImproperlyConfigured
from django.db import DatabaseError, IntegrityError, OperationalError
from django.db import connection, models, transaction
from django.db.backends.sqlite3 import _functions
from django.db.models import F, Func, Value, functions
from django.db.models.expressions import RawSQL
from interrupts_test import Interrupt, places
from kept_test import reused
from lease_test import has_lease

SETTINGS, PROGRAM = re.findall(r"^```python\n(.*?)^```$",
                               (installed.ROOT / "docs/use/django.md").read_text("utf-8"), re.M | re.S)
exec(SETTINGS, page := {})
settings.configure(DATABASES=page["DATABASES"], DEBUG=True,
                   INSTALLED_APPS=["django.contrib.contenttypes"])
django.setup()

TEXT = models.TextField()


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


class Race(models.Model):
    total = models.DurationField(null=True)
    lap = models.DurationField()
    n = models.IntegerField()
    at = models.DateTimeField(null=True)
    day = models.DateField(null=True)
    clock = models.TimeField(null=True)

    class Meta:
        app_label = "shop"


class Report(models.Model):  # its table has no such id
    missing = models.AutoField(primary_key=True)
    stock = models.IntegerField()

    class Meta:
        app_label, db_table, managed = "reports", Product._meta.db_table, False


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
        mixed = Func("name", template='coalesce(%(expressions)s, "none")')
        for change in (lambda editor: editor._remake_table(Product),
                       lambda editor: editor.add_index(Product, models.Index("name", name="i")),
                       lambda editor: editor.add_index(Product, models.Index(mixed, name="i")),
                       lambda _: Product.objects.exclude(name="cup").update(stock=0)):
            with (self.assertRaisesRegex(OperationalError, r"no such column: (\w+\.)?name"),
                  connection.schema_editor() as editor):
                editor.execute("ALTER TABLE shop_product RENAME name TO title")
                change(editor)

    def test_executemany_copies_a_reused_row(self) -> None:
        add = "UPDATE shop_product SET stock = stock * 10 + "
        with connection.cursor() as cursor:
            cursor.executemany(add + "%s", reused([0], 0, (1, 2)))
            cursor.executemany(add + "%(n)s", reused({}, "n", (4, 5)))
        self.assertEqual(value("stock"), 31245)

    def test_raw_sql_can_have_a_text_in_double_quotes(self):
        self.assertEqual(Product.objects.extra(where=['name = "cup"']).update(stock=0), 1)
        index = models.Index(Func("name", template='coalesce(%(expressions)s, "none")'), name="i")
        with connection.schema_editor() as editor:
            editor.add_index(Product, index)
            editor.execute('UPDATE shop_product SET name = "i"')
            editor.remove_index(Product, index)
        self.assertEqual(value("name"), "i")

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

    def test_a_block_that_was_rolled_back_raises(self) -> None:
        def work(then: object = None) -> None:
            with transaction.atomic():
                Product.objects.update(stock=7)
                with contextlib.suppress(DatabaseError), transaction.atomic():
                    Product.objects.update(stock=8)
                    (open_one,) = package_test.node.requests("test_default")
                    package_test.node.cancel_request(open_one.id)
                    Product.objects.update(stock=9)
                if callable(then):
                    then()

        self.assertRaisesRegex(DatabaseError, "rolled back", work)
        try:
            raise KeyError
        except KeyError:
            self.assertRaisesRegex(DatabaseError, "rolled back", work)
        self.assertRaises(ZeroDivisionError, work, lambda: 1 / 0)
        work(lambda: transaction.set_rollback(True))
        work(connection.close)
        transaction.set_autocommit(False)
        work()
        transaction.rollback()
        transaction.set_autocommit(True)
        self.assertEqual(self.stock(), 3)

    def test_a_block_that_commits_raises_no_earlier_error(self) -> None:
        with transaction.atomic():
            Product.objects.update(stock=7)
            self.assertRaises(DatabaseError, transaction.savepoint_rollback, "unknown")
        self.assertEqual(self.stock(), 7)

    def test_a_repeated_commit_warns(self):
        transaction.set_autocommit(False)
        self.addCleanup(transaction.set_autocommit, True)
        Sale.objects.create(product_id=999999)
        self.assertRaises(IntegrityError, transaction.commit)
        self.assertWarnsRegex(UserWarning, "has failed", transaction.commit)

    def test_an_interrupted_end_leaves_no_transaction_and_no_wrong_hook(self) -> None:
        stocks = itertools.count(10)
        for end in ("commit", "rollback"):
            for interrupt in places():
                stock, hooks = next(stocks), []
                interrupted = functools.partial(interrupt, getattr(connection, end))
                with (unittest.mock.patch.object(connection, end, interrupted),
                      contextlib.suppress(Interrupt), transaction.atomic()):
                    Product.objects.update(stock=stock)
                    transaction.on_commit(functools.partial(hooks.append, stock))
                    transaction.set_rollback(end == "rollback")
                with transaction.atomic():
                    Product.objects.update(name="cup")
                self.assertEqual(hooks, [stock] if self.stock() == stock else [])

    def test_after_an_interrupted_start_each_write_is_stored(self) -> None:
        start = connection.set_autocommit
        for stock, interrupt in enumerate(places(), 10):
            def interrupted(*args, interrupt=interrupt, **options):
                del connection.set_autocommit
                interrupt(functools.partial(start, *args, **options))
            connection.set_autocommit = interrupted
            with contextlib.suppress(Interrupt), transaction.atomic():
                pass
            Product.objects.update(stock=stock)
            self.assertEqual(self.stock(), stock)

    def test_a_transaction_that_the_program_has_begun_waits_for_its_commit(self) -> None:
        connection.set_autocommit(False, force_begin_transaction_with_broken_autocommit=True)
        Product.objects.update(stock=7)
        try:
            raise KeyError
        except KeyError:
            connection.set_autocommit(True)
        connection.commit()
        self.assertEqual(self.stock(), 7)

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

    def test_keys_are_off_in_a_migration_without_a_transaction(self):
        self.addCleanup(self.other.execute, "DROP TABLE tag")
        with connection.schema_editor(atomic=False) as editor:
            editor.execute("CREATE TABLE tag(product REFERENCES shop_product ON DELETE CASCADE)")
            editor.execute("INSERT INTO tag SELECT id FROM shop_product")
            editor.execute("REPLACE INTO shop_product SELECT * FROM shop_product")
        self.assertEqual(self.other.fetch_value("SELECT count(*) FROM tag"), 1)
        self.cup.delete()
        self.assertEqual(self.other.fetch_value("SELECT count(*) FROM tag"), 0)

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
            self.assertEqual(value(Value(at.time()) + tick), (at + tick).time())
            self.assertEqual(value(F("at") + tick + tick - tick), at + tick)
            self.assertEqual(value(F("at") - summer), at - summer)

    def test_a_window_has_a_local_time(self):
        tick = timedelta(microseconds=1)
        changes = (datetime(2024, 3, 31, 1, tzinfo=UTC), datetime(1947, 5, 11, 1, tzinfo=UTC),
                   datetime(2010, 9, 9, 22, tzinfo=UTC), datetime(2010, 9, 30, 21, tzinfo=UTC))
        times = [datetime(1899, 1, 1, tzinfo=UTC), datetime(2200, 1, 1, tzinfo=UTC),
                 *changes, *(at - tick for at in changes)]
        Product.objects.bulk_create(Product(name=n, at=at) for n, at in enumerate(times))
        rows, after = Product.objects.order_by("id"), models.Window(functions.Lead("at"), order_by="id")
        for zone in (ZoneInfo("Europe/Berlin"), ZoneInfo("Africa/Cairo"), ZoneInfo("Etc/GMT+5"),
                     timezone(timedelta(minutes=-90))):
            local = [at.astimezone(zone) for at in times]
            found = rows.values_list(functions.TruncDate(after, tzinfo=zone),
                                     functions.TruncTime(after, tzinfo=zone),
                                     functions.ExtractHour(after, tzinfo=zone))
            self.assertEqual(list(found), [*((at.date(), at.time(), at.hour) for at in local),
                                           (None, None, None)])
        with django.utils.timezone.override("Europe/Berlin"):
            self.assertEqual(rows.annotate(it=after).get(it__month=3, it__hour=3).name, "1")

    def test_a_difference_of_moments_has_a_tuple_of_parameters(self):
        query = Product.objects.annotate(it=F("at") - F("at")).query
        self.assertEqual(query.get_compiler("default").compile(query.annotations["it"])[1], ())

    def test_a_padded_text_is_computed_once(self):
        Product.objects.bulk_create(Product(name=n) for n in range(60))
        text = functions.Left(Value("abcdefgh"), functions.Ceil(functions.Random() * 8))
        for pad, python in ((functions.LPad, str.rjust), (functions.RPad, str.ljust)):
            self.assertLessEqual(set(Product.objects.values_list(pad(text, 6), flat=True)),
                                 {python("abcdef"[:n], 6) for n in range(1, 7)})

    def test_a_random_argument_is_computed_once_for_each_row(self):
        Product.objects.bulk_create(Product(name=n) for n in range(200))
        n = functions.Cast(functions.Ceil(functions.Random() * 3), models.IntegerField())
        hour = functions.Cast(functions.Concat(Value("2024-01-01 0"), n, Value(":00:00"),
                                               output_field=TEXT), models.DateTimeField())
        start, step = datetime(2024, 1, 1, tzinfo=UTC), timedelta(milliseconds=700)
        steps = models.ExpressionWrapper(n * step, models.DurationField())
        Product.objects.update(at=start)
        for expression, expected in (
            (n.bitxor(5), {4, 7, 6}),
            (F("at") + steps, {start + i * step for i in (1, 2, 3)}),
            (models.ExpressionWrapper(F("at") + n * step - step, models.DateTimeField()),
             {start + i * step for i in (0, 1, 2)}),
            (F("at") + steps - F("at"), {i * step for i in (1, 2, 3)}),
            (functions.RPad(Value("a"), n * 2, Value("x")), {"ax", "axxx", "axxxxx"}),
            (functions.LPad(Value("a"), n * 2, Value("x")), {"xa", "xxxa", "xxxxxa"}),
            (functions.LPad(functions.Left(Value("abc"), n), 4, Value("xy")),
             {"xyxa", "xyab", "xabc"}),
            (functions.ExtractHour(hour, tzinfo=ZoneInfo("Europe/Berlin")), {2, 3, 4}),
        ):
            with self.subTest(expected):
                rows = Product.objects.annotate(it=expression)
                self.assertEqual({*rows.values_list("it", flat=True)}, expected)
                own = models.Subquery(rows.filter(id=models.OuterRef("id")).values("it"))
                self.assertEqual({*Product.objects.values_list(own, flat=True)}, expected)
        self.assertEqual({*Report.objects.values_list(n.bitxor(F("stock") + 2), flat=True)}, {4, 7, 6})
        self.assertEqual({it for _, it in Report.objects.values_list("stock", n.bitxor(5))}, {4, 7, 6})
        ends = {"min": models.Min(n.bitxor(5)), "max": models.Max(n.bitxor(5))}
        names = Product.objects.values("name")
        for rows in (Product.objects.all()[:199], names.distinct(), names.union(names),
                     Product.objects.annotate(n=models.Count("at"))[:199]):
            self.assertEqual(rows.aggregate(**ends), {"min": 4, "max": 7})
        for write in (lambda: Product.objects.update(stock=n.bitxor(5)),
                      lambda: Product.objects.bulk_create(
                          Product(name=-i, stock=n.bitxor(5)) for i in range(1, 99))):
            write()
            self.assertEqual({*Product.objects.values_list("stock", flat=True)}, {4, 7, 6})

    def test_a_random_argument_where_no_subquery_works(self):
        Product.objects.create(name="mug")
        two = functions.Cast(functions.Random(), models.IntegerField()) + 2
        warns = functools.partial(self.assertWarnsRegex, UserWarning, "several times")
        with warns():
            self.assertEqual(Product.objects.aggregate(it=models.Count("*").bitxor(two)), {"it": 0})
        place = models.Window(functions.RowNumber()).bitxor(two)
        with warns():
            self.assertEqual([*Product.objects.values_list(place, flat=True)], [3, 0])
        code = models.TextField(db_default=functions.LPad(Value("a"), two, Value("0")))
        code.model = Product
        with warns():
            self.assertNotIn("SELECT", connection.schema_editor().db_default_sql(code)[0])
        with warns():
            self.assertEqual({*Report.objects.values_list(two.bitxor(1), flat=True)}, {3})
        with warns():
            self.assertEqual(Report.objects.update(stock=two.bitxor(1)), 2)

    def test_padding_is_that_of_django(self):
        for pad, python in ((functions.LPad, _functions._sqlite_lpad),
                            (functions.RPad, _functions._sqlite_rpad)):
            cases = [*itertools.product(("", "äbc", None), (0, 2, 3, 6, None),
                                        ("", "0", "ß", "xy", None))]
            padded = (pad(Value(text, TEXT), n, Value(fill, TEXT)) for text, n, fill in cases)
            self.assertEqual([*Product.objects.values_list(*padded).get()],
                             [python(*case) for case in cases])

    def test_functions_that_django_writes_in_python(self):
        self.assertEqual(value(functions.LPad("name", 6, Value("%s"))), "%s%cup")
        self.assertEqual(value(F("stock").bitxor(6)), 5)
        self.assertEqual(Product.objects.order_by("?").first(), self.cup)
        self.assertEqual(value(Func("name", 2, function="repeat", output_field=TEXT)), "cupcup")
        self.assertEqual(value(functions.Reverse("name")), "puc")
        self.assertEqual(value(functions.SHA224("name")), hashlib.sha224(b"cup").hexdigest())
        self.assertEqual(Product.objects.get(name__iregex=r"^C\w+$"), self.cup)
        Product.objects.create(name="mug", stock=7)
        self.assertEqual(Product.objects.aggregate(models.StdDev("stock")), {"stock__stddev": 2})
        if django.VERSION >= (6, 0):
            self.assertIn(Product.objects.aggregate(it=models.AnyValue("stock"))["it"], (3, 7))

    def test_no_function_of_django_is_missing(self):
        """operations.py and compiler.py never use those whose names begin with django_."""
        sqlite = unittest.mock.MagicMock()
        sqlite.execute().fetchone.return_value = [False]  # so it also adds those for numbers
        _functions.register(sqlite)
        calls = sqlite.create_function.call_args_list + sqlite.create_aggregate.call_args_list
        self.assertGreater(len(calls), 40)
        for name, count, _ in (call.args for call in calls):
            if not name.startswith("django_") and name != "ANY_VALUE":
                with self.subTest(name):
                    value(Func(*[Value("1")] * count, function=name, output_field=TEXT))

    def test_a_conflict_that_the_function_catches_runs_it_again(self):
        for inner in (contextlib.nullcontext, transaction.atomic):
            for goes_on in (False, True):
                def work(inner=inner, goes_on=goes_on):
                    stock = Product.objects.get().stock
                    self.other.execute("UPDATE shop_product SET stock = 4")
                    with contextlib.suppress(OperationalError), inner():
                        Product.objects.update(stock=stock + 10)
                    return goes_on and Product.objects.count()
                Product.objects.update(stock=3)
                run_transaction(work)
                self.assertEqual(self.stock(), 14)

    def test_a_function_that_returns_after_a_rollback_is_told_of_its_writes(self):
        def work(first):
            first()
            with contextlib.suppress(IntegrityError):
                connection.cursor().execute(
                    "INSERT OR ROLLBACK INTO shop_product SELECT * FROM shop_product")
        run_transaction(lambda: work(Product.objects.count))
        with self.assertWarnsRegex(RuntimeWarning, "rolled back.*UNIQUE"):
            run_transaction(lambda: work(lambda: Product.objects.update(stock=0)))
        self.assertEqual(self.stock(), 3)
        with self.assertWarnsRegex(RuntimeWarning, "rolled back"):
            run_transaction(lambda: (work(lambda: Product.objects.update(stock=0)),
                                     Product.objects.update(stock=F("stock") + 1)))
        self.assertEqual(self.stock(), 4)

    def test_a_stale_receipt_writes_nothing_and_does_not_run_again(self):
        self.other.streams.create("orders")
        self.addCleanup(self.other.streams.drop, "orders")
        for inner in (contextlib.nullcontext, transaction.atomic):
            for caught in ((), OperationalError):
                calls = []
                def work(inner=inner, caught=caught, calls=calls):
                    calls.append(Product.objects.update(stock=0))
                    with contextlib.suppress(caught), inner():
                        connection.cursor().execute("INSERT INTO debros_ack VALUES ('1-1-1')")
                with self.assertRaises(django.db.Error) as failed:
                    run_transaction(work)
                self.assertFalse(is_conflict(failed.exception))
                self.assertEqual((calls, self.stock()), ([1], 3))

    @package_test.with_fork
    def test_a_child_process_opens_its_own_connection(self):
        if (child := os.fork()) == 0:
            try:
                os._exit(not connection.is_usable() and Product.objects.get().stock)
            finally:
                os._exit(1)
        self.assertEqual(os.waitstatus_to_exitcode(os.waitpid(child, 0)[1]), 3)
        self.assertTrue(connection.is_usable())


class Durations(unittest.TestCase):
    """Django finds no type for a duration that is multiplied or divided."""

    total, lap, n = timedelta(hours=1), timedelta(minutes=5, microseconds=3), 2
    at = datetime(2024, 1, 31, 12, 30, tzinfo=UTC)

    def setUp(self) -> None:
        with connection.schema_editor() as editor:
            editor.create_model(Race)
        self.addCleanup(connection.cursor().execute, "DROP TABLE shop_race")
        Race.objects.create(total=self.total, lap=self.lap, n=self.n, at=self.at,
                            day=self.at.date(), clock=self.at.time())

    def check(self, field: str, *cases: tuple[models.Expression, object]) -> None:
        for expression, expected in cases:
            with self.subTest(str(expression)), transaction.atomic():
                Race.objects.update(**{field: expression})
                self.assertEqual(Race.objects.values_list(field).get(**{field: expected}),
                                 (expected,))
                transaction.set_rollback(True)

    def test_sums_are_those_of_python(self) -> None:
        minute = timedelta(minutes=1)
        for field, start in (("total", self.total), ("at", self.at), ("day", self.at.date())):
            for formula in (lambda x, lap, n: x + lap * 2, lambda x, lap, n: x + n * minute,
                            lambda x, lap, n: lap * 1000 + x, lambda x, lap, n: x - lap * 1000,
                            lambda x, lap, n: x - lap / 2, lambda x, lap, n: x + lap * -1.5,
                            lambda x, lap, n: x + lap / 7 + lap / 4 - minute,
                            lambda x, lap, n: x + (minute + lap * 5) / 4,
                            lambda x, lap, n: x - (lap * 2 - (minute + lap * n * 300))):
                expected = formula(start, self.lap, self.n)
                self.check(field, (formula(F(field), F("lap"), F("n")), expected))
        later = F("at") + F("lap") * 2
        self.check("clock", (F("clock") - F("lap") * 2, (self.at - self.lap * 2).time()))
        self.check("total", (F("lap") * 2 - F("total"), self.lap * 2 - self.total),
                   (later - F("at"), self.lap * 2), (F("at") - later + minute, minute - self.lap * 2))
        self.assertTrue(Race.objects.filter(total__lt=F("total") + F("lap") * 2, at__lt=later))

    def test_a_date_is_its_midnight_beside_a_datetime(self) -> None:
        since = timedelta(hours=12, minutes=30)
        self.check("total", (F("at") - F("day"), since), (F("day") - F("at"), -since),
                   (F("at") - date(2024, 1, 30), since + timedelta(1)),
                   (F("at") - functions.TruncDate("at") + F("lap"), since + self.lap))

    def test_a_side_can_be_any_expression(self) -> None:
        twice, same = F("lap") * 2, Race.objects.filter(pk=models.OuterRef("pk"))
        outer = models.ExpressionWrapper(models.OuterRef("lap") + self.lap, models.DurationField())
        for side in (functions.Coalesce(twice, timedelta(0)), functions.Greatest(twice, 0),
                     models.Case(models.When(n=2, then=twice), output_field=models.DurationField()),
                     functions.Cast(twice, models.DurationField()), Value(self.lap) * 2,
                     models.Subquery(same.values(it=outer))):
            self.check("total", (F("total") + side, self.total + self.lap * 2))
            self.check("at", (F("at") - side, self.at - self.lap * 2))
        self.check("total", (F("total") + RawSQL("5", ()), self.total + timedelta(microseconds=5)))
        self.check("at", (RawSQL("at", ()) + F("lap") + twice, self.at + self.lap * 3),
                   (functions.Coalesce(F("at") + twice, "at") - twice, self.at))
        for field, start in (("total", self.total), ("at", self.at)):
            end = models.ExpressionWrapper(models.Max(field) + models.Sum(twice, filter=models.Q(n=2)),
                                           Race._meta.get_field(field))
            self.assertEqual(Race.objects.aggregate(it=end), {"it": start + self.lap * 2})

    def test_a_date_that_is_called_a_datetime_gets_its_hours(self) -> None:
        start = models.ExpressionWrapper(F("day"), models.DateTimeField())
        self.check("at", (start + timedelta(hours=5), self.at.replace(hour=5, minute=0)))

    def test_a_computed_date_stays_a_date(self) -> None:
        hours, same = timedelta(hours=36), Race.objects.filter(pk=models.OuterRef("pk"))
        for field, start in (("day", self.at.date()), ("at", self.at)):
            moved = F(field) + timedelta(30)
            for side in (models.Case(models.When(n=2, then=moved)), functions.Coalesce(moved, moved),
                         models.Subquery(same.values(it=moved)),
                         models.ExpressionWrapper(moved, models.DateTimeField())):
                self.check(field, (side + hours + hours, start + timedelta(30) + hours + hours),
                           (side - F("lap"), start + timedelta(30) - self.lap))

    def test_a_quotient_can_be_a_number(self) -> None:
        seconds = models.ExpressionWrapper(F("lap") / 1e9 + F("total") / 1e9, models.FloatField())
        self.assertAlmostEqual(Race.objects.values_list(seconds).get()[0], 3.9)

    def test_numbers_without_a_type_stay_numbers(self) -> None:
        Race.objects.update(lap=timedelta(seconds=90.5))
        epoch, seconds = Func("at", function="unixepoch"), F("lap") / 1e6
        for number, expected in ((functions.Coalesce("lap", 0) / 60_000_000, 1),
                                 (epoch + seconds, self.at.timestamp() + 90.5),
                                 (seconds - epoch, 90.5 - self.at.timestamp())):
            typed = models.ExpressionWrapper(number, models.FloatField())
            self.assertEqual(Race.objects.values_list(typed).get(), (expected,))

    def test_a_long_duration_keeps_its_last_microsecond(self) -> None:
        Race.objects.update(total=(century := timedelta(days=36500, microseconds=1)))
        scaled = models.ExpressionWrapper(F("total") * 1, models.DurationField())
        self.check("at", (F("at") + scaled, self.at + century), (F("at") - scaled, self.at - century))

    def test_a_row_out_of_range_does_not_fail_a_query(self) -> None:
        for day in (date.min, date.max):
            Race.objects.create(lap=self.lap, n=0, day=day)
        for days in (1, -1):
            moved = Race.objects.alias(end=F("day") + timedelta(days))
            self.assertEqual(moved.filter(end__lt=self.at + timedelta(365)).count(), 2)
        Race.objects.update(day=F("day") + timedelta(1))
        self.assertEqual(Race.objects.filter(day=None).count(), 1)

    def test_a_duration_minus_a_moment_is_an_error(self) -> None:
        for wrong in (F("lap") - F("at"), F("lap") * 2 - F("at")):
            self.assertRaisesRegex(DatabaseError, "subtract", Race.objects.update, at=wrong)

    def test_a_division_by_zero_is_null_as_in_sqlite(self) -> None:
        Race.objects.update(at=F("at") + F("total") / (F("n") - 2))
        self.assertIsNone(Race.objects.get().at)


class Lease(unittest.TestCase):

    def setUp(self):
        self.other = package_test.node.namespace("test_default")
        Product.objects.get_or_create(name="cup")

    def leases(self, *steps):
        """Whether a block has the lease after each of its steps."""
        self.other.execute("DELETE FROM shop_sale")  # it waits for the last holder
        with transaction.atomic():
            return [step() is not None and has_lease(self.other) for step in steps]

    def configure(self, **options):
        self.addCleanup(setattr, connection, "transaction_mode", None)
        self.addCleanup(connection.close)
        self.enterContext(unittest.mock.patch.dict(connection.settings_dict["OPTIONS"], options))
        connection.close()

    def test_a_block_takes_it_at_its_first_statement(self):
        self.assertEqual(self.leases(Product.objects.count), [True])

    def test_deferred_takes_it_at_a_write_or_for_update(self):
        self.configure(transaction_mode="deferred", timeout=5,
                       init_command="PRAGMA foreign_keys = ON; PRAGMA journal_mode = WAL;")
        products = Product.objects
        locked = products.select_for_update(skip_locked=True, of=["self"])
        for last in (lambda: products.update(stock=1), locked.first, transaction.savepoint,
                     products.filter(pk__in=locked.values("pk")).count):
            self.assertEqual(self.leases(lambda: str(locked.query), products.count, last),
                             [False, False, True])
        self.assertEqual(connection.transaction_mode, "DEFERRED")
        connection.transaction_mode = "EXCLUSIVE"
        self.assertEqual(self.leases(products.count), [True])
        self.assertIsNotNone(locked.first())  # as with SQLite, it needs no block
        self.configure(transaction_mode="never")
        self.assertRaises(ImproperlyConfigured, connection.connect)

    def test_read_committed_sees_new_rows(self):
        self.configure(isolation_level="READ COMMITTED")
        self.assertEqual(
            self.leases(Product.objects.count,
                        lambda: self.other.execute("UPDATE shop_product SET stock = 77"),
                        lambda: Product.objects.get(stock=77),
                        lambda: Product.objects.update(stock=1)),
            [False, False, False, True])

    def test_atomic_requests_defers_it_only_in_a_request(self):
        self.enterContext(unittest.mock.patch.dict(connection.settings_dict, ATOMIC_REQUESTS=True))
        signals.request_started.send(None)
        self.assertEqual(self.leases(Product.objects.count), [False])
        signals.request_finished.send(None)
        self.assertEqual(self.leases(Product.objects.count), [True])

    def test_run_transaction_takes_it_from_the_third_attempt(self):
        seen = []

        def work():
            cup = Product.objects.get(name="cup")
            if not has_lease(self.other):
                self.other.execute("UPDATE shop_product SET stock = stock + 1")
            seen.append(has_lease(self.other))
            cup.save()
        self.other.execute("DELETE FROM shop_sale")
        run_transaction(work)
        self.assertEqual(seen, [False, False, True])


if __name__ == "__main__":
    unittest.main()
