"""Fills the empty database, so that there is something to move."""

from django.contrib.auth.hashers import make_password
from django.contrib.auth.models import User
from django.core.management.base import BaseCommand

from news.models import Article

NAMES = ["ann", "bob", "carl", "dora", "eve"]


class Command(BaseCommand):
    help = "Adds users with the password 'example', articles, and likes in the table."

    def handle(self, *_: object, **__: object) -> None:
        password = make_password("example")
        users = [User.objects.create(username=name, password=password) for name in NAMES]
        for number in range(1, 21):
            article = Article.objects.create(author=users[0], title=f"Article {number}")
            article.liked_by.set(users[number % len(users) :])
