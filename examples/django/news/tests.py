"""Tests of the site. All of them use the same ids, and they pass in any order."""

from contextlib import redirect_stdout
from io import StringIO

from django.contrib.auth.models import User
from django.core.management import call_command
from django.db import transaction
from django.test import TransactionTestCase
from likewise.testing import TemporaryNodeMixin

from . import likes, stages
from .models import Article


class SiteTestCase(TemporaryNodeMixin, TransactionTestCase):
    def setUp(self) -> None:
        super().setUp()
        # The long deadline keeps a busy machine from failing a test.
        self.enterContext(self.settings(LIKES_URLS=[self.likewise_node.url], LIKES_DEADLINE=30))
        likes.client.cache_clear()
        self.enterContext(self.settings(LIKES_STAGE="likewise"))
        self.ann = User.objects.create(pk=7, username="ann")
        self.article = Article.objects.create(pk=42, author=self.ann, title="Hello")
        self.client.force_login(self.ann)

    def count(self) -> int:
        return self.likewise_node.count("article/42")["likes"]


class Clicks(SiteTestCase):
    def test_a_like_shows_on_the_page(self) -> None:
        self.client.post("/articles/42/like")
        self.assertContains(self.client.get("/"), "Unlike (1)")
        self.assertEqual(self.likewise_node.count("article/42")["likes"], 1)

    def test_an_unlike_takes_the_like_back(self) -> None:
        self.likewise_node.like("article/42", 7)
        self.client.post("/articles/42/unlike")
        self.assertContains(self.client.get("/"), "Like (0)")

    def test_a_guest_sees_the_counts_in_every_stage(self) -> None:
        self.client.logout()
        for stage in stages.STAGES:
            with self.settings(LIKES_STAGE=stage):
                self.assertContains(self.client.get("/"), "Like (0)")

    def test_an_article_that_is_gone_gets_no_likes(self) -> None:
        self.likewise_node.delete_post("article/42")
        self.assertEqual(self.client.post("/articles/42/like").status_code, 404)
        self.assertEqual(self.client.post("/articles/43/like").status_code, 404)

    def test_a_rollback_sends_nothing(self) -> None:
        self.likewise_node.like("article/42", 7)
        with transaction.atomic():
            stages.save(self.article, self.ann, liked=False)
            self.ann.delete()
            transaction.set_rollback(True)
        self.assertEqual(self.count(), 1)


class Deletions(SiteTestCase):
    def test_a_deleted_article_loses_its_likes(self) -> None:
        self.likewise_node.like("article/42", 8)
        self.client.post("/articles/42/delete")
        self.assertEqual(self.count(), 0)

    def test_a_deleted_account_takes_its_likes_and_its_articles_along(self) -> None:
        self.likewise_node.like("article/42", 8)
        self.likewise_node.like("article/43", 7)
        self.client.post("/account/delete")
        self.assertEqual(self.likewise_node.total()["likes"], 0)


class Outages(SiteTestCase):
    def setUp(self) -> None:
        super().setUp()
        self.enterContext(self.settings(LIKES_DEADLINE=0.05))
        self.likewise_node.stop()

    def test_the_page_has_no_counts(self) -> None:
        with self.assertLogs("news.likes", "WARNING"):
            page = self.client.get("/")
        self.assertContains(page, "Hello")
        self.assertNotContains(page, "Like (")

    def test_a_click_asks_the_user_to_try_again(self) -> None:
        self.assertContains(self.client.post("/articles/42/like"), "try again", status_code=503)

    def test_a_click_succeeds_while_pages_read_the_table(self) -> None:
        with self.settings(LIKES_STAGE="both"), self.assertLogs("django.db.backends.base", "ERROR"):
            self.assertContains(self.client.post("/articles/42/like", follow=True), "Unlike (1)")

    def test_a_failed_deletion_logs_its_remedy(self) -> None:
        with self.assertLogs("news.likes", "ERROR") as logs:
            self.client.post("/articles/42/delete")
        self.assertIn("likewise delete article/42", logs.output[0])


class Moving(SiteTestCase):
    def test_the_import_does_not_undo_an_unlike(self) -> None:
        self.article.liked_by.add(self.ann)
        with self.settings(LIKES_STAGE="both"):
            self.client.post("/articles/42/unlike")
        # The import sends the row that it has read before the click.
        self.likewise_node.write([{"post": "article/42", "user": 7, "seen": 0}])
        self.assertEqual((self.count(), self.article.liked_by.count()), (0, 0))

    def test_copying_back_adds_and_removes_rows(self) -> None:
        bob = User.objects.create(pk=8, username="bob")
        self.article.liked_by.add(self.ann)
        self.likewise_node.like("article/42", bob.pk)
        self.likewise_node.like("article/42", 999)
        with redirect_stdout(StringIO()) as output:
            call_command("copy_likes_back")
        self.assertIn("likewise erase 999", output.getvalue())
        self.assertEqual(list(self.article.liked_by.all()), [bob])
