# mypy: allow-subclassing-any
"""A page of a shop with Django: 20 reads, then atomic() with a read, a save and an insert."""

from django.db import connection, models, transaction

from .works import pick, require

CUSTOMERS, SHELVES, PRODUCTS = 500, 20, 500
REVIEWS, STOCK = 10, 1_000_000  # of each product


class Base(models.Model):
    name = models.CharField(max_length=100)
    changed = models.DateTimeField(auto_now=True)

    class Meta:
        abstract = True
        app_label = "shop"


class Customer(Base):
    active = models.BooleanField(default=True)


class Shelf(Base):
    pass


class Product(Base):
    shelf = models.ForeignKey(Shelf, models.CASCADE)
    text = models.TextField(default="x" * 200)
    stock = models.IntegerField(default=STOCK)


class Review(Base):
    product = models.ForeignKey(Product, models.CASCADE)
    customer = models.ForeignKey(Customer, models.CASCADE)
    stars = models.IntegerField(default=4)


class Sale(Base):
    product = models.ForeignKey(Product, models.CASCADE)
    customer = models.ForeignKey(Customer, models.CASCADE)


def fill() -> None:
    with connection.schema_editor() as editor:
        for model in Customer, Shelf, Product, Review, Sale:
            editor.create_model(model)
    Customer.objects.bulk_create(Customer(name=f"c{i}") for i in range(CUSTOMERS))
    Shelf.objects.bulk_create(Shelf(name=f"s{i}") for i in range(SHELVES))
    Product.objects.bulk_create(
        Product(name=f"p{i}", shelf_id=i % SHELVES + 1) for i in range(PRODUCTS)
    )
    Review.objects.bulk_create(
        Review(product_id=i // REVIEWS + 1, customer_id=i % (CUSTOMERS - 1) + 1)
        for i in range(PRODUCTS * REVIEWS)
    )
    if connection.vendor == "postgresql":
        connection.cursor().execute(
            "ANALYZE shop_customer, shop_shelf, shop_product, shop_review"
        )


def page() -> None:
    customer = Customer.objects.get(pk=pick(CUSTOMERS))
    product = Product.objects.get(pk=pick(PRODUCTS))
    require(len(Shelf.objects.order_by("name")) == SHELVES, "all shelves")
    others = Product.objects.filter(shelf=product.shelf)
    require(others.count() == PRODUCTS // SHELVES, "a full shelf")
    require(len(others.order_by("name")[:10]) == 10, "ten products")
    reviews = Review.objects.filter(product=product)
    require(reviews.aggregate(mean=models.Avg("stars"))["mean"] == 4, "four stars")
    require(sum(one.customer.active for one in reviews) == REVIEWS, "all authors")  # 11 reads
    reviews.filter(customer=customer).exists()
    Sale.objects.filter(customer=customer).select_related("product").last()
    with transaction.atomic():
        product = Product.objects.select_for_update().get(pk=product.pk)
        product.stock -= 1
        product.save()
        Sale.objects.create(product=product, customer=customer)


def sales() -> int:
    count = int(Sale.objects.count())
    left = Product.objects.aggregate(left=models.Sum("stock"))["left"]
    require(left + count == PRODUCTS * STOCK, f"a stock that fits {count} sales, not {left}")
    return count
