from django.contrib import admin
from django.urls import path

from . import views

urlpatterns = [
    path("admin/", admin.site.urls),
    path("orders", views.place_order),
    path("orders/<uuid:order_id>", views.show_order),
    path("orders/<uuid:order_id>/risk", views.show_risk),
    path("quote", views.show_quote),
    path("releases", views.start_release),
    path("releases/<uuid:call_id>", views.show_call),
    path("releases/<uuid:release_id>/approve", views.decide_release, {"approved": True}),
    path("releases/<uuid:release_id>/reject", views.decide_release, {"approved": False}),
    path("training", views.start_training),
    path("training/<uuid:call_id>", views.show_call),
]
