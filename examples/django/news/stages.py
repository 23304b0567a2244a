"""Chooses between the old table and Likewise. When the move is over, views can call likes.py."""

from collections.abc import Sequence

from django.conf import settings
from django.contrib.auth.models import User
from django.core.exceptions import ImproperlyConfigured
from django.db.models import Count, Q

from . import likes
from .models import Article

STAGES = ("table", "both", "switched", "likewise")

if settings.LIKES_STAGE not in STAGES:
    raise ImproperlyConfigured(f"invalid LIKES_STAGE {settings.LIKES_STAGE!r}; use one of {STAGES}")


def save(article: Article, user: User, liked: bool) -> None:
    stage = settings.LIKES_STAGE
    if stage != "likewise":
        save_in_table(article, user.pk, liked)
    if stage != "table":
        # While pages read the table, a failure of Likewise must not fail the click.
        likes.save(article, user, liked, robust=stage == "both")


def load(articles: Sequence[Article], user_id: int | None) -> dict[Article, likes.Likes]:
    if settings.LIKES_STAGE in ("switched", "likewise"):
        return likes.load(articles, user_id)
    counted = Article.objects.filter(pk__in=[article.pk for article in articles]).annotate(
        total=Count("liked_by"), own=Count("liked_by", filter=Q(liked_by__pk=user_id))
    )
    return {article: likes.Likes(article.total, article.own > 0) for article in counted}


def save_in_table(article: Article, user_id: int, liked: bool) -> None:
    if liked:
        article.liked_by.add(user_id)
    else:
        article.liked_by.remove(user_id)
