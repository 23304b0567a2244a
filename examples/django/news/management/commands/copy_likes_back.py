"""The way back from Likewise to the table.

The command makes one request for each row that it corrects. For millions of likes, fill the table from an
export first.
"""

from django.contrib.auth.models import User
from django.core.management.base import BaseCommand

from news import likes, stages
from news.models import Article


class Command(BaseCommand):
    help = "Makes the table equal to Likewise. Run it while the site is in the stage 'switched'."

    def handle(self, *_: object, **__: object) -> None:
        for article in Article.objects.all():
            copy_back(article)


def copy_back(article: Article) -> None:
    post = likes.post_id(article)
    in_likewise = {int(like["user"]) for like in likes.client().likers(post, page_size=1000)}
    in_table = set(article.liked_by.values_list("pk", flat=True))
    for user_id in in_likewise ^ in_table:
        # Likewise still has the likes of a deleted user if the call to erase them has failed.
        if not User.objects.filter(pk=user_id).exists():
            print(f"user {user_id} no longer exists; run `likewise erase {user_id}`")
            continue
        # The user may have clicked since the lists were read.
        liked = likes.client().state(post, user_id)["liked"]
        stages.save_in_table(article, user_id, liked)
