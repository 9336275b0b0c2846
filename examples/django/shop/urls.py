from django.contrib import admin
from django.urls import path

from . import views

urlpatterns = [
    path("admin/", admin.site.urls),
    path("orders", views.place_order),
    path("orders/<uuid:order_id>", views.show_order),
    path("orders/<uuid:order_id>/risk", views.show_risk),
    path("quote", views.show_quote),
    path("training", views.start_training),
    path("training/<uuid:run_id>", views.show_training),
]
