"""Reads the server at the URL of its argument through Django's `inspectdb` and ORM."""
import io
import sys
import uuid
from datetime import date, datetime, timedelta, timezone
from decimal import Decimal
from typing import Any
from urllib.parse import urlsplit
from zoneinfo import ZoneInfo

import django
from django.conf import settings
from django.contrib.postgres import aggregates
from django.contrib.postgres.fields import ArrayField
from django.core.management import call_command
from django.core.paginator import Paginator
from django.db import connection, models, transaction
from django.db.models import Avg, Case, Count, Exists, F, Max, Min, OuterRef, Q, StdDev, Subquery, Sum, Value, When, Window
from django.db.models import functions as fn
from django.db.models.fields.json import KT
from steps import step

URL = urlsplit(sys.argv[1])
settings.configure(USE_TZ=True, TIME_ZONE="America/Chicago", DATABASES={"default": {
    "ENGINE": "django.db.backends.postgresql", "HOST": URL.hostname, "PORT": URL.port, "NAME": URL.path[1:],
    "USER": URL.username, "PASSWORD": URL.password}})
django.setup()
MARCH_2 = datetime(2026, 3, 2, tzinfo=timezone.utc)
INDIA = ZoneInfo("Asia/Kolkata")


def model(table: str, **fields: Any) -> Any:
    options = type("Meta", (), {"app_label": "shop", "db_table": table, "managed": False})
    return type(table, (models.Model,), {"__module__": __name__, "Meta": options, **fields})


Customer = model("customers", id=models.IntegerField(primary_key=True), name=models.CharField(max_length=20),
                 country=models.CharField(max_length=2))
Order = model("orders", id=models.BigIntegerField(primary_key=True), total=models.DecimalField(max_digits=10, decimal_places=2),
              customer=models.ForeignKey(Customer, models.DO_NOTHING, db_column="customer"), placed=models.DateTimeField(),
              due=models.DateField(), note=models.TextField(null=True), details=models.JSONField(null=True))
Spend = model("spend", customer=models.IntegerField(primary_key=True), orders=models.BigIntegerField(),
              total=models.DecimalField(max_digits=38, decimal_places=2))
Kind = model("kinds", id=models.IntegerField(primary_key=True), b=models.BooleanField(), f8=models.FloatField(),
             j=models.JSONField(), bytes=models.BinaryField(), u=models.UUIDField(), clock=models.TimeField(),
             tz=models.DateTimeField(), span=models.DurationField(), numbers=ArrayField(models.BigIntegerField()),
             words=ArrayField(models.TextField()))
orders = Order.objects.order_by("id")

ORDER_FILTERS = {
    "id__in": [3, 5, 99], "total__gte": Decimal("55.5"), "note__isnull": True, "note__contains": "%_off",
    "note__icontains": "gift", "note__startswith": "Back\\", "note__endswith": "7", "note__iexact": "IT'S 5",
    "note__regex": r"^\d+%", "note__iregex": "^gift.1", "customer__country": "IN", "customer__name__contains": "r 3",
    "placed__range": (MARCH_2, MARCH_2 + timedelta(hours=9)), "placed__lt": datetime(2026, 3, 1, 18, tzinfo=INDIA),
    "placed__date": date(2026, 3, 2), "placed__year": 2026, "placed__month": 2, "placed__week_day": 2, "placed__hour__lt": 3,
    "placed__time__gt": "22:00", "due__week": 11, "due__range": (date(2026, 3, 5), date(2026, 3, 9)),
    "placed__gt": F("due") - timedelta(days=5), "details__size": 2, "details__size__gt": 1, "details__size__in": [0, 3],
    "details__gift": True, "details__to__city": "c1", "details__tags__0": "t1", "details__to__city__icontains": "C2",
    "details__contains": {"tags": ["t0"], "gift": True}, "details__has_key": "coupon", "details__has_keys": ["coupon", "size"],
    "details__has_any_keys": ["coupon", "none"], "details__coupon": None, "details__coupon__isnull": False,
    "details__isnull": True, "details__to": {"city": "c0"}, "details__to__contained_by": {"city": "c0", "zip": 1}}
KIND_FILTERS = {
    "b": False, "f8__gt": 1e10, "j": {"a": [1, 2]}, "bytes": b"\x00\xff\\A", "u": uuid.UUID(int=0), "clock__gt": "12:00",
    "span__gt": timedelta(days=1), "numbers__contains": [1], "numbers__len": 3, "numbers__0": 1, "words__overlap": ["c", "d"]}
EXPRESSIONS = {
    "arithmetic": F("total") * 2 + F("id") % 3, "quotient": F("total") / 7, "rounding": fn.Round(F("total") / 50, 2),
    "text": fn.Concat(fn.Upper("note"), Value("/"), fn.Substr("customer__name", 3, 4), output_field=models.TextField()),
    "length": fn.Coalesce(fn.Length("note"), 0), "cast": fn.Cast("total", models.IntegerField()),
    "case": Case(When(total__gt=5, then=Value("large")), default=Value("small")), "later": F("placed") + timedelta(hours=36),
    "duration": F("placed") - Value(MARCH_2), "day": fn.TruncDay("placed"), "hour in India": fn.TruncHour("placed", tzinfo=INDIA),
    "month of a date": fn.TruncMonth("due"), "minute": fn.ExtractMinute("placed"), "JSON value": F("details__to"),
    "JSON text": KT("details__to__city"), "JSON object": fn.JSONObject(key="id", sum="total"),
    "rank": Window(fn.Rank(), partition_by="customer", order_by="-total"), "running sum": Window(Sum("total"), order_by="id"),
    "subquery": Subquery(Spend.objects.filter(customer=OuterRef("customer")).values("total")[:1])}
AGGREGATES = {
    "count": Count("*"), "distinct": Count("customer", distinct=True), "sum": Sum("total"), "average": Avg("total"),
    "average of integers": Avg("id"), "first": Min("placed"), "last": Max("due"), "deviation": StdDev("total"),
    "filtered": Sum("total", filter=Q(details__gift=True), default=0), "array": aggregates.ArrayAgg("note", order_by="id"),
    "string": aggregates.StringAgg("note", ",", order_by="-id"), "JSON": aggregates.JSONBAgg("id", order_by="id")}


def inspectdb(*tables: str, **options: bool) -> str:
    """The command reports an error as a comment in its output."""
    output = io.StringIO()
    call_command("inspectdb", *tables, stdout=output, **options)
    if "Unable to inspect" in output.getvalue():
        raise RuntimeError(output.getvalue())
    return output.getvalue()


def in_transaction() -> object:
    with transaction.atomic():
        with transaction.atomic():
            count = orders.count()
        return count, [order.id for order in orders.iterator(chunk_size=7)]


def constraints() -> object:
    with connection.cursor() as cursor:
        return [sorted(connection.introspection.get_constraints(cursor, table).items()) for table in ("orders", "spend")]


step("inspectdb", inspectdb)
step("inspectdb --include-views", lambda: inspectdb(include_views=True))
step("constraints", constraints)
for each in (Customer, Order, Spend, Kind):
    step(f"all {each.__name__}", lambda: list(each.objects.order_by("pk").values()))
for each, filters in ((Order, ORDER_FILTERS), (Kind, KIND_FILTERS)):
    for lookup, value in filters.items():
        step(f"filter {lookup}", lambda: list(each.objects.filter(**{lookup: value}).order_by("id").values_list("id", flat=True)))
for name, expression in EXPRESSIONS.items():
    step(f"annotate {name}", lambda: list(orders.annotate(answer=expression).values_list("id", "answer")[:12]))
for name, expression in AGGREGATES.items():
    step(f"aggregate {name}", lambda: orders.aggregate(answer=expression))
step("get", lambda: Spend.objects.get(pk=3).total)
step("exclude", lambda: orders.exclude(Q(note__contains="s") | Q(details__size=1)).count())
step("page", lambda: [order.id for order in Paginator(orders.reverse(), 8).page(3)])
step("select_related", lambda: [order.customer.name for order in orders.select_related("customer")[:9]])
step("group by day", lambda: list(Order.objects.values(day=fn.TruncDate("placed")).annotate(sum=Sum("total")).order_by("day")))
step("group by a JSON key", lambda: list(Order.objects.values("details__size").annotate(n=Count("id")).order_by("details__size")))
step("group by the key", lambda: list(Order.objects.annotate(n=Count("customer__name")).order_by("id").values()[:3]))
step("exists", lambda: list(Customer.objects.filter(~Exists(orders.filter(customer=OuterRef("pk")))).values()))
step("distinct on", lambda: list(Order.objects.order_by("customer", "-placed").distinct("customer").values_list("id")))
step("union", lambda: list(orders.filter(id__lt=3).values("id").union(orders.filter(id__gt=48).values("id")).order_by("id")))
step("datetimes", lambda: list(Order.objects.datetimes("placed", "day")))
step("iterator", lambda: [order.id for order in orders.iterator(chunk_size=20)])
step("transaction", in_transaction)
