"""Connects the deletions of the site to Likewise."""

from django.apps import AppConfig
from django.db.models.signals import post_delete


class NewsConfig(AppConfig):
    name = "news"

    def ready(self) -> None:
        # This module imports models, which Django allows only now.
        from . import likes

        post_delete.connect(likes.on_article_deleted, sender="news.Article")
        post_delete.connect(likes.on_user_deleted, sender="auth.User")
