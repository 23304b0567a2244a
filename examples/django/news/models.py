"""The tables of the site."""

from django.contrib.auth.models import User
from django.db import models


class Article(models.Model):
    author = models.ForeignKey(User, on_delete=models.CASCADE)
    title = models.CharField(max_length=200)
    # Likewise replaces this table. Like every plain many-to-many table, it has no times.
    liked_by = models.ManyToManyField(User, related_name="liked_articles")
