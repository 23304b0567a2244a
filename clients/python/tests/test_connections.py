"""TLS, and the settings that the environment has for other HTTP clients."""

import os
import ssl
from unittest.mock import patch

from certificates import make_certificate
from likewise import Unavailable
from nodes import BothClients, wait_for
from proxy import Proxy
from sockets import connections_to


class Connections(BothClients):
    def proxy_with_tls(self) -> tuple[Proxy, str]:
        """Returns a proxy in front of a new node, and the file of the proxy's certificate."""
        server, certificate = make_certificate(self.folder())
        return self.proxy(self.node(), server), certificate

    def test_a_private_authority_is_trusted_only_if_it_is_named(self) -> None:
        proxy, certificate = self.proxy_with_tls()
        url = proxy.url
        trusting = ssl.create_default_context(cafile=certificate)

        self.assertRaisesRegex(Unavailable, "CERTIFICATE_VERIFY_FAILED", self.client(url, retry_for=0).count, "p")
        misnamed = self.client(url.replace("127.0.0.1", "localhost"), tls=trusting, retry_for=0)
        self.assertRaisesRegex(Unavailable, "mismatch|doesn't match", misnamed.count, "p")
        self.assertEqual(self.client(url, tls=trusting).like("p", "ann")["likes"], 1)
        with patch.dict(os.environ, SSL_CERT_FILE=certificate), self.client(url).events(["p"]) as events:
            self.assertEqual(next(events).get("likes"), 1)

    def test_a_missed_deadline_leaves_no_connection_to_a_silent_node(self) -> None:
        proxy, certificate = self.proxy_with_tls()
        proxy.faults.append("hang")
        likes = self.client(proxy.url, deadline=0.5, tls=ssl.create_default_context(cafile=certificate))
        self.assertRaises(Unavailable, likes.count, "p")
        wait_for("the end of the connection", lambda: not connections_to(proxy.url))

    def test_the_variables_for_proxies_are_ignored(self) -> None:
        node = self.node()
        proxy = self.proxy(node)
        with patch.dict(os.environ, http_proxy=proxy.url, all_proxy=proxy.url, no_proxy=""):
            self.assertEqual(self.client(node.url).count("p")["likes"], 0)
        self.assertEqual(proxy.requests, [])
