"""The routes of the site."""

from django.contrib.auth.views import LoginView
from django.urls import path

from . import views

urlpatterns = [
    path("", views.list_articles, name="articles"),
    path("articles/<int:pk>/like", views.click, {"liked": True}, name="like"),
    path("articles/<int:pk>/unlike", views.click, {"liked": False}, name="unlike"),
    path("articles/<int:pk>/delete", views.delete_article, name="delete_article"),
    path("account/delete", views.delete_account, name="delete_account"),
    path("login", LoginView.as_view(), name="login"),
]
