"""A Django site with ATOMIC_REQUESTS. One customer's payments take 3 s, with the stock locked.

The payment provider is a file outside the database, so it shows each repeated or lost charge.
"""

import sys
import time
from pathlib import Path

import django
import users
from django.apps import apps
from django.conf import settings
from django.core.management import call_command
from django.http import HttpRequest, HttpResponse
from django.test import Client
from django.urls import path

MODELS = """
from django.db import models

class Product(models.Model):
    sold = models.IntegerField(default=0)

class Order(models.Model):
    customer = models.CharField(max_length=20)

class Line(models.Model):
    order = models.ForeignKey(Order, models.CASCADE)
    product = models.ForeignKey(Product, models.PROTECT)
    serial = models.IntegerField(unique=True)
"""
CHARGES = Path("charges")
SLOW_PAYMENT = 3  # seconds


def buy(request: HttpRequest) -> HttpResponse:
    product = apps.get_model("shop.Product").objects.select_for_update().get()
    order = apps.get_model("shop.Order").objects.create(customer=request.POST["customer"])
    time.sleep(int(request.POST["seconds"]))
    with CHARGES.open("a", encoding="utf-8") as file:
        print(order.id, file=file)
    product.sold += 1
    product.save()
    order.line_set.create(product=product, serial=product.sold)
    request.session["order"] = order.id  # its middleware writes outside the transaction
    return HttpResponse()


def receipt(request: HttpRequest) -> HttpResponse:
    line = apps.get_model("shop.Line").objects.get(order=request.session["order"])
    return HttpResponse(line.order.customer)


urlpatterns = [path("buy", buy), path("receipt", receipt)]


class DjangoShop(users.App):
    def __init__(self, database: users.Database) -> None:
        Path("shop").mkdir()
        Path("shop/__init__.py").touch()
        Path("shop/models.py").write_text(MODELS)
        sys.path.append(".")
        settings.configure(
            ALLOWED_HOSTS=["testserver"],
            DATABASES={"default": {**database.django, "ATOMIC_REQUESTS": True}},
            DEFAULT_AUTO_FIELD="django.db.models.AutoField",
            INSTALLED_APPS=["django.contrib.sessions", "shop"],
            MIDDLEWARE=["django.contrib.sessions.middleware.SessionMiddleware"],
            ROOT_URLCONF=__name__,
            SECRET_KEY="only for this test",
        )
        django.setup()
        call_command("makemigrations", "shop", verbosity=0)
        call_command("migrate", verbosity=0)
        apps.get_model("shop.Product").objects.create()

    def step(self, user: int, number: int) -> None:
        browser, customer = Client(), f"{user}-{number}"
        browser.post("/buy", {"customer": customer, "seconds": 0 if user else SLOW_PAYMENT})
        assert browser.get("/receipt").content.decode() == customer

    def rebuild(self) -> None:
        users.rebuild_with_django(apps.get_model("shop.Order"), "customer")

    def check(self, steps: list[int]) -> None:
        lines = apps.get_model("shop.Line").objects.order_by("serial")
        assert [line.serial for line in lines] == list(range(1, sum(steps) + 1))
        assert [str(line.order_id) for line in lines] == CHARGES.read_text().split()
        assert apps.get_model("shop.Order").objects.count() == sum(steps)


users.run(DjangoShop)
