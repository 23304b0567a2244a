"""A WSGI application for gunicorn. As many applications do, it uses its client once while it is imported."""

import json
import os
from wsgiref.types import StartResponse, WSGIEnvironment

from likewise import Likewise

likes = Likewise(os.environ["NODE_URL"], retry_for=0)
likes.count("warm-up")


def application(environment: WSGIEnvironment, start_response: StartResponse) -> list[bytes]:
    """Likes a post as the user in the path."""
    like = likes.like("p", environment["PATH_INFO"].removeprefix("/"))
    start_response("200 OK", [("Content-Type", "application/json")])
    return [json.dumps({"user": like["user"], "worker": os.getpid()}).encode()]
