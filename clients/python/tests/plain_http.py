"""One request without the package, on a new connection, and without retries or redirects."""

from contextlib import closing
from http.client import HTTPConnection

from likewise.steps import Response


def plain_request(method: str, url: str, timeout: float) -> Response:
    host, _, target = url.removeprefix("http://").partition("/")
    with closing(HTTPConnection(host, timeout=timeout)) as connection:
        connection.request(method, f"/{target}")
        response = connection.getresponse()
        headers = {name.title(): value for name, value in response.getheaders()}
        return Response(response.status, headers, response.read())
