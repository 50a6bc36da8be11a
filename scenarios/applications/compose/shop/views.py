import json

from django.contrib import auth
from django.http import HttpRequest, HttpResponse, JsonResponse
from django.urls import path
from django.views.decorators.csrf import ensure_csrf_cookie

from shop.models import Order
from shop.queue import app


@ensure_csrf_cookie
def login(request: HttpRequest) -> HttpResponse:
    if request.method == "POST":
        name, password = request.POST["username"], request.POST["password"]
        user = auth.authenticate(username=name, password=password)
        if user is None:
            return HttpResponse(status=401)
        auth.login(request, user)
    return HttpResponse()


def create_order(request: HttpRequest) -> HttpResponse:
    if not request.user.is_authenticated:
        return HttpResponse(status=401)
    amount = 100 * json.loads(request.body)["n"]
    reference = request.headers["Idempotency-Key"]
    order, _ = Order.objects.get_or_create(reference=reference, defaults={"amount": amount})
    return JsonResponse({"reference": order.reference})


def place_order(request: HttpRequest, reference: str) -> HttpResponse:
    if not request.user.is_authenticated:
        return HttpResponse(status=401)
    Order.objects.filter(reference=reference, status="open").update(status="placed")
    app.send_task("charge")
    return HttpResponse(status=202)


urlpatterns = [
    path("login", login),
    path("orders", create_order),
    path("orders/<str:reference>/place", place_order),
]
