"""The code that talks to Likewise, and that stays when the move from the table is over."""

import logging
from collections.abc import Callable, Sequence
from functools import cache
from typing import NamedTuple

from django.conf import settings
from django.contrib.auth.models import User
from django.db import transaction
from likewise import Likewise, LikewiseError

from .models import Article

logger = logging.getLogger(__name__)


class Likes(NamedTuple):
    total: int
    by_user: bool


def connect(token: str | None) -> Likewise:
    return Likewise(settings.LIKES_URLS, token=token, deadline=settings.LIKES_DEADLINE)


@cache
def client() -> Likewise:
    return connect(settings.LIKES_TOKEN)


def post_id(article: Article) -> str:
    return f"article/{article.pk}"


def save(article: Article, user: User, liked: bool, robust: bool = False) -> None:
    """With `robust`, Django only logs a failure of Likewise."""
    send = client().like if liked else client().unlike
    transaction.on_commit(lambda: send(post_id(article), user.pk), robust=robust)


def load(articles: Sequence[Article], user_id: int | None) -> dict[Article, Likes]:
    try:
        posts = client().query(map(post_id, articles), user=user_id)
    except LikewiseError as error:
        logger.warning("showing a page without likes: %s", error)
        return {}
    return {
        article: Likes(total=post["likes"], by_user=post.get("liked", False))
        for article, post in zip(articles, posts, strict=True)
    }


def on_article_deleted(instance: Article, **_: object) -> None:
    delete_after_commit(Likewise.delete_post, post_id(instance), command="delete")


def on_user_deleted(instance: User, **_: object) -> None:
    delete_after_commit(Likewise.erase_user, str(instance.pk), command="erase")


def delete_after_commit(delete: Callable[[Likewise, str], None], id: str, command: str) -> None:
    def send() -> None:
        try:
            with connect(settings.LIKES_DELETE_TOKEN) as likewise:
                delete(likewise, id)
        except LikewiseError as error:
            logger.error("a deletion has failed; run `likewise %s %s`: %s", command, id, error)

    if settings.LIKES_STAGE != "table":
        transaction.on_commit(send)
