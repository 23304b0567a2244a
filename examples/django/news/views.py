"""The list of articles, and the forms on it."""

from typing import cast

from django.contrib.auth.decorators import login_required
from django.contrib.auth.models import User
from django.db import transaction
from django.http import Http404, HttpRequest, HttpResponse
from django.shortcuts import get_object_or_404, redirect, render
from django.views.decorators.http import require_POST
from likewise import Refused, Unavailable

from . import stages
from .models import Article

PAGE_SIZE = 20


def list_articles(request: HttpRequest) -> HttpResponse:
    articles = list(Article.objects.order_by("-pk")[:PAGE_SIZE])
    likes = stages.load(articles, request.user.pk)
    rows = [(article, likes.get(article)) for article in articles]
    return render(request, "news/articles.html", {"rows": rows, "user": request.user})


@require_POST
@login_required(redirect_field_name=None)
def click(request: HttpRequest, pk: int, liked: bool) -> HttpResponse:
    try:
        with transaction.atomic():
            article = get_object_or_404(Article, pk=pk)
            stages.save(article, cast(User, request.user), liked)
    except Refused as error:
        if error.status == 410:
            raise Http404("The article or the user has just been deleted.") from error
        raise
    except Unavailable:
        return HttpResponse("Your click may not be saved. Please try again.", status=503)
    return redirect("articles")


@require_POST
@login_required(redirect_field_name=None)
def delete_article(request: HttpRequest, pk: int) -> HttpResponse:
    get_object_or_404(Article, pk=pk, author=request.user).delete()
    return redirect("articles")


@require_POST
@login_required(redirect_field_name=None)
def delete_account(request: HttpRequest) -> HttpResponse:
    request.user.delete()
    return redirect("articles")
