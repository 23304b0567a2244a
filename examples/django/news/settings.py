"""Settings for trying the example on your own machine. They are not safe for a public server."""

import os
from pathlib import Path

LIKES_URLS = os.environ.get("LIKES_URLS", "http://127.0.0.1:8080").split(",")
LIKES_TOKEN = os.environ.get("LIKES_TOKEN")
LIKES_DELETE_TOKEN = os.environ.get("LIKES_DELETE_TOKEN")
LIKES_DEADLINE = float(os.environ.get("LIKES_DEADLINE", "0.5"))
LIKES_STAGE = os.environ.get("LIKES_STAGE", "table")

SECRET_KEY = "only for the example"
DEBUG = True
ROOT_URLCONF = "news.urls"
LOGIN_URL = "login"
LOGIN_REDIRECT_URL = "articles"
DEFAULT_AUTO_FIELD = "django.db.models.BigAutoField"
INSTALLED_APPS = [
    "django.contrib.auth",
    "django.contrib.contenttypes",
    "django.contrib.sessions",
    "news",
]
MIDDLEWARE = [
    "django.contrib.sessions.middleware.SessionMiddleware",
    "django.middleware.csrf.CsrfViewMiddleware",
    "django.contrib.auth.middleware.AuthenticationMiddleware",
]
TEMPLATES = [{"BACKEND": "django.template.backends.django.DjangoTemplates", "APP_DIRS": True}]
DATABASES = {
    "default": {
        "ENGINE": "django.db.backends.sqlite3",
        "NAME": Path(__file__).parent.parent / "db.sqlite3",
        # With these options, concurrent transactions wait for each other instead of failing.
        "OPTIONS": {"transaction_mode": "IMMEDIATE", "timeout": 30},
    }
}
