"""A small blog that keeps its likes in Likewise. It needs Python 3.11 or later.

    pip install ./clients/python
    likewise serve --in-memory    # in one terminal
    python3 examples/blog.py      # in another; then open http://127.0.0.1:8000/?me=ann

LIKEWISE_URL lists the nodes, with commas, and PORT is the blog's port. DATABASE is the SQLite file
with the posts and the notifications of inbox.py, blog.db by default.
There is no authentication: `?me=` names the user. All users who like something here are friends.
"""

import os
import sqlite3
import threading
import uuid
from contextlib import closing
from html import escape
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from typing import Any
from urllib.parse import parse_qsl, urlencode, urlsplit

import inbox
from likewise import Likewise, LikewiseError, Refused
from likewise.answers import FeedPost

PAGES = {"/": "Newest", "/trending": "Trending today", "/liked": "Liked by me"}
DATABASE = os.environ.get("DATABASE", "blog.db")
TABLES = "CREATE TABLE IF NOT EXISTS posts (id PRIMARY KEY, author, title);"

likes = Likewise(os.environ.get("LIKEWISE_URL", "http://127.0.0.1:8080").split(","), retry_for=2)
clicks: dict[str, set[tuple[str, int]]] = {}  # The post and `seen` of each saved click, by user.


def sql(statement: str, *values: str) -> list[Any]:
    with closing(sqlite3.connect(DATABASE)) as database, database:
        return database.execute(statement, values).fetchall()


def title_of(post: str) -> str | None:
    rows = sql("SELECT title FROM posts WHERE id = ?", post)
    return rows[0][0] if rows else None


def click(me: str, post: str, seen: int, liked: bool) -> None:
    """Likes or unlikes. `seen` makes a duplicate harmless, even after an unlike or a clear."""
    write = likes.like if liked else likes.unlike
    write(post, me, seen=seen, replay=(post, seen) in clicks.get(me, ()))
    clicks.setdefault(me, set()).add((post, seen))


def act(me: str, form: dict[str, str]) -> None:
    """Does what a button says."""
    match form:
        case {"do": "publish", "title": title}:
            # Never reuse an id: Likewise refuses likes for deleted posts.
            sql("INSERT INTO posts VALUES (?, ?, ?)", str(uuid.uuid4()), me, title)
        case {"do": "like" | "unlike" as action, "post": post, "seen": seen} if title_of(post):
            click(me, post, int(seen), liked=action == "like")
        case {"do": "delete", "post": post} if title_of(post):
            # The likes go first. If that fails, the post is still there for another attempt.
            likes.delete_post(post)
            sql("DELETE FROM posts WHERE id = ?", post)
            sql("DELETE FROM notifications WHERE post = ?", post)
        case {"do": "erase"}:
            likes.erase_user(me)
            clicks.pop(me, None)
            sql("UPDATE posts SET author = NULL WHERE author = ?", me)
            sql("UPDATE notifications SET user = NULL WHERE user = ?", me)


def select(page: str, me: str) -> list[str]:
    """Returns the ids of the posts on a page."""
    if page == "/trending":
        return [post["post"] for post in likes.top(since="24h", page_size=50).page().items]
    if page == "/liked":
        return [like["post"] for like in likes.liked(me).page().items]
    return [post for (post,) in sql("SELECT id FROM posts ORDER BY rowid DESC LIMIT 50")]


def liked_by(post: FeedPost) -> str:
    """Returns a text such as "liked by Carl, Bob and 40 others"."""
    names = (["you"] if post["liked"] else []) + post["among"]["users"][:2]
    others = post["likes"] - len(names)
    if others:
        names.append("1 other" if others == 1 else f"{others} others")
    *first, last = names or ["nobody yet"]
    return f"liked by {', '.join(first)} and {last}" if first else f"liked by {last}"


def notifications(me: str) -> str:
    rows = sql(
        """SELECT user, title FROM notifications JOIN posts ON posts.id = post
        WHERE author = ? AND user != author ORDER BY notifications.rowid DESC LIMIT 10""",
        me,
    )
    return "".join(f"\n<li>{escape(user)} liked {escape(title)}</li>" for user, title in rows)


def render(me: str, ids: list[str]) -> str:
    titles = {post: title for post in ids if (title := title_of(post))}
    links = (f'<a href="{page}?{urlencode({"me": me})}">{PAGES[page]}</a>' for page in PAGES)
    html = f"""<!doctype html><html lang="en"><meta charset="utf-8"><title>Blog</title>
<nav>{" ".join(links)}</nav>
<form method="post">{escape(me)} <button name="do" value="erase">erase my account</button></form>
<form method="post"><input name="title" required>
<button name="do" value="publish">publish</button></form>
<ul aria-label="Notifications">{notifications(me)}</ul>"""
    # One request for the whole page. `among` takes up to 5,000 users.
    friends = list(clicks.keys() - {me})[:5000]
    try:
        feed = likes.query(titles, user=me, among=friends)
    except LikewiseError:
        html += "<p>Likes are unavailable at the moment.</p>"
        return html + "".join(f"<h2>{escape(title)}</h2>" for title in titles.values())
    for post in feed:
        action = "unlike" if post["liked"] else "like"
        html += f"""
<form method="post"><h2>{escape(titles[post["post"]])}</h2>
<input type="hidden" name="post" value="{post["post"]}">
<input type="hidden" name="seen" value="{post["version"]}">
♥ {post["likes"]} <button name="do" value="{action}">{action}</button>
{escape(liked_by(post))}
<button name="do" value="delete">delete post</button></form>"""
    return html


class Blog(BaseHTTPRequestHandler):
    def do_GET(self) -> None:
        url = urlsplit(self.path)
        if url.path not in PAGES:
            return self.send_error(404)
        me = dict(parse_qsl(url.query)).get("me", "guest")
        try:
            html = render(me, select(url.path, me))
        except (LikewiseError, ValueError) as error:
            return self.fail(error)
        self.send_response(200)
        self.send_header("Content-Type", "text/html; charset=utf-8")
        self.end_headers()
        self.wfile.write(html.encode())

    def do_POST(self) -> None:
        me = dict(parse_qsl(urlsplit(self.path).query)).get("me", "guest")
        form = dict(parse_qsl(self.rfile.read(int(self.headers["Content-Length"])).decode()))
        try:
            act(me, form)
        except (LikewiseError, ValueError) as error:
            return self.fail(error)
        self.send_response(303)
        self.send_header("Location", "/" if form.get("do") == "erase" else self.path)
        self.end_headers()

    def fail(self, error: LikewiseError | ValueError) -> None:
        if isinstance(error, ValueError):
            return self.send_error(400, explain=str(error))
        if isinstance(error, Refused):
            return self.send_error(error.status, error.title, error.detail)
        self.send_error(503, "Likes are unavailable", "Reload to try again. No like counts twice.")


if __name__ == "__main__":
    with closing(sqlite3.connect(DATABASE)) as database:
        database.executescript(TABLES + inbox.TABLES)
    threading.Thread(target=inbox.follow, args=(likes, DATABASE), daemon=True).start()
    server = ThreadingHTTPServer(("127.0.0.1", int(os.environ.get("PORT", "8000"))), Blog)
    print(f"http://127.0.0.1:{server.server_port}/?me=ann", flush=True)
    server.serve_forever()
