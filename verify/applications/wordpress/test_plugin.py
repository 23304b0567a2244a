"""What guests, users and the administrator of a WordPress site see of examples/wordpress/likewise.php."""

import base64
import json
import re
import shutil
import socket
from collections.abc import Callable, Iterator
from typing import Any
from urllib.parse import urlencode

import pytest
from playwright.sync_api import (
    APIResponse,
    Browser,
    Locator,
    Page,
    expect,
    sync_playwright,
)
from servers import DEADLINE_SECONDS, SITE, Servers, wait_until

# Opens a page for the user with this login, or for a guest.
Visit = Callable[[str | None], Page]
DELETIONS_OF_CLONE = "SELECT option_name, option_value FROM clone.wp_options WHERE option_name LIKE 'likewise_delete:%'"


@pytest.fixture(scope="session")
def servers() -> Servers:
    return Servers()


@pytest.fixture(scope="session")
def browser() -> Iterator[Browser]:
    expect.set_options(timeout=DEADLINE_SECONDS * 1000)
    with sync_playwright() as playwright:
        yield playwright.chromium.launch(executable_path=shutil.which("chromium"))


@pytest.fixture
def visit(servers: Servers, browser: Browser) -> Iterator[Visit]:
    def open_page(login: str | None) -> Page:
        page = browser.new_context(base_url=SITE).new_page()
        if login:
            response = page.request.post("/wp-login.php", form={"log": login, "pwd": "example"}, max_redirects=0)
            assert response.status == 302
        return page

    yield open_page
    for context in browser.contexts:
        context.close()
    log = (servers.work / "php.log").read_text()
    assert not re.findall(r"PHP .*likewise\.php.*", log), "the plugin has caused a warning or an error of PHP"
    assert "exit signal" not in (servers.work / "apache.log").read_text(), "a worker of Apache has crashed"


def button(page: Page) -> Locator:
    return page.locator("like-button").get_by_role("button")


def count(page: Page) -> Locator:
    return page.locator("like-button [part~=count]")


def liked_by(page: Page) -> Locator:
    return page.locator("[data-liked-by]")


def notice(page: Page) -> Locator:
    return page.locator(".notice-error", has_text="Likewise")


def ask_route(page: Page, route: str, posts: list[str]) -> APIResponse:
    query = urlencode({"action": f"likewise_{route}", "post": posts}, doseq=True)
    return page.request.get(f"/wp-admin/admin-ajax.php?{query}")


def claims_of(token: str) -> Any:
    return json.loads(base64.urlsafe_b64decode(token.split(".")[1] + "=="))


def delete_account(admin: Page, user: int) -> None:
    admin.goto("/wp-admin/users.php")
    link = admin.locator(f"#user-{user} a.submitdelete").get_attribute("href")
    admin.goto(f"/wp-admin/{link}")
    admin.get_by_role("button", name="Confirm Deletion").click()
    expect(admin.get_by_text("User deleted.")).to_be_visible()


def test_a_guest_sees_the_count_and_must_log_in_to_like(servers: Servers, visit: Visit) -> None:
    post, user = servers.add_post(), servers.add_user("ann")
    servers.like(post, 1)
    guest = visit(None)
    guest.goto(f"/?p={post}")
    expect(count(guest)).to_have_text("1")
    for route, status in (("token", 200), ("likers", 401)):
        response = ask_route(guest, route, [f"post/{post}"])
        assert (response.status, response.json()["token"]) == (status, None)
        assert "no-store" in response.headers["cache-control"]
    assert guest.request.put(f"/likes/v1/posts/post%2F{post}/likes/{user}").status == 401

    button(guest).click()
    # The login page moves the focus once, after a delay.
    expect(guest.locator("#user_login")).to_be_focused()
    assert servers.likers(post) == ["1"]
    guest.locator("#user_login").fill("ann")
    guest.locator("#user_pass").fill("example")
    guest.locator("#wp-submit").click()
    expect(guest).to_have_url(f"{SITE}/?p={post}")


def test_a_guest_learns_only_the_counts_of_public_posts(servers: Servers, visit: Visit) -> None:
    public, closed = servers.add_post(), servers.add_post(post_title="Closed")
    hidden = [servers.add_post(post_status="private"), servers.add_post(post_title="For members")]
    for post in (public, closed, *hidden):
        servers.like(post, 1)
    guest = visit(None)
    asked = [f"post/{post}" for post in (public, closed, *hidden)]
    headers = {"Authorization": f"Bearer {ask_route(guest, 'token', asked).json()['guest']}"}
    feed = guest.request.post("/likes/v1/query", data={"posts": asked}, headers=headers).json()
    assert feed["posts"] == [{"post": f"post/{post}", "likes": 1} for post in (public, closed)]
    assert guest.request.post("/likes/v1/query", data={"posts": asked}).status == 401
    likes = f"/likes/v1/posts/post%2F{public}/likes"
    assert guest.request.get(likes, headers=headers).status == 403
    assert guest.request.put(f"{likes}/0", headers=headers).status == 403


def test_a_closed_post_shows_its_count_and_takes_no_like(servers: Servers, visit: Visit) -> None:
    post, user = servers.add_post(post_title="Closed"), servers.add_user("joe")
    servers.like(post, 1)
    page = visit("joe")
    page.goto(f"/?p={post}")
    expect(count(page)).to_have_text("1")
    headers = {"Authorization": f"Bearer {ask_route(page, 'token', [f'post/{post}']).json()['token']}"}
    assert page.request.put(f"/likes/v1/posts/post%2F{post}/likes/{user}", headers=headers).status == 403


def test_a_guest_makes_no_more_requests_than_a_user(servers: Servers, visit: Visit) -> None:
    post = servers.add_post()

    def requests_of(login: str | None) -> list[str]:
        page = visit(login)
        urls: list[str] = []
        page.on("request", lambda request: urls.append(request.url))
        with page.expect_response(re.compile("/likes/v1/events")):
            page.goto(f"/?p={post}")
        expect(count(page)).to_have_text("0")
        return [url for url in urls if "/likes/v1/" in url or "action=likewise_" in url]

    of_user, of_guest = requests_of("admin"), requests_of(None)
    assert len(of_guest) <= len(of_user), (of_guest, of_user)


@pytest.mark.parametrize("is_cached", [False, True])
def test_a_like_survives_a_reload(servers: Servers, visit: Visit, is_cached: bool) -> None:
    login = f"bob{int(is_cached)}"
    post, user = servers.add_post(), servers.add_user(login, display_name="Bob")
    page = visit(login)
    if is_cached:
        page_of_a_guest = visit(None).request.get(f"/?p={post}").text()
        # A page that the browser has not fetched from the site may not call loopback addresses without this permission.
        page.context.grant_permissions(["local-network-access"])
        page.route(f"{SITE}/?p={post}", lambda route: route.fulfill(body=page_of_a_guest, content_type="text/html"))
    page.goto(f"/?p={post}")
    expect(count(page)).to_have_text("0")
    button(page).click()
    expect(liked_by(page)).to_have_text("Liked by Bob")
    assert servers.likers(post) == [str(user)]

    page.reload()
    expect(button(page)).to_have_attribute("aria-pressed", "true")
    expect(count(page)).to_have_text("1")
    expect(liked_by(page)).to_have_text("Liked by Bob")
    button(page).click()
    expect(liked_by(page)).to_have_text("")
    assert servers.likers(post) == []


def test_each_post_of_a_list_has_its_button(servers: Servers, visit: Visit) -> None:
    user = servers.add_user("ida", display_name="Ida")
    older = servers.add_post(post_title="Listed", post_date="2020-01-01 00:00:00")
    newer = servers.add_post(post_title="Listed", post_date="2020-01-02 00:00:00")
    blocks = """
        <!-- wp:query {"query": {"search": "Listed", "perPage": 10, "postType": "post"}} -->
        <!-- wp:post-template --><!-- wp:post-content /--><!-- /wp:post-template -->
        <!-- /wp:query -->
    """
    listing = servers.add_post(post_type="page", post_content=blocks)
    page = visit("ida")
    page.goto(f"/?page_id={listing}")
    expect(count(page)).to_have_text(["0", "0"])
    button(page).first.click()
    expect(liked_by(page)).to_have_text(["Liked by Ida", ""])
    button(page).last.click()
    expect(liked_by(page)).to_have_text(["Liked by Ida", "Liked by Ida"])
    assert servers.likers(older) == servers.likers(newer) == [str(user)]


def test_a_user_can_neither_like_a_hidden_post_nor_list_its_likers(servers: Servers, visit: Visit) -> None:
    user = servers.add_user("carl")
    public = [servers.add_post(), servers.add_post()]
    hidden = {
        "draft": servers.add_post(post_status="draft"),
        "pending": servers.add_post(post_status="pending"),
        "private": servers.add_post(post_status="private"),
        "trashed": servers.add_post(post_status="trash"),
        "scheduled": servers.add_post(post_status="future", post_date="2099-01-01 00:00:00"),
        "protected": servers.add_post(post_password="secret"),
        "for members": servers.add_post(post_title="For members"),
        "missing": 999999,
    }
    for post in [*public, *hidden.values()]:
        servers.like(post, 1)
    allowed = [f"post/{post}" for post in public]
    malformed = ["", "post/0", f"post/0{public[0]}", f"post/{public[0]}\n", f"page/{public[0]}", "post/" + "9" * 30]
    asked = [*allowed, *(f"post/{post}" for post in hidden.values()), *malformed]

    page = visit("carl")
    response = ask_route(page, "token", asked)
    assert "no-store" in response.headers["cache-control"]
    token = response.json()["token"]
    assert claims_of(token)["posts"] == allowed
    assert ask_route(page, "likers", asked).json() == dict.fromkeys(allowed, "Liked by admin")
    assert ask_route(page, "likers", []).json() == {}

    headers = {"Authorization": f"Bearer {token}"}
    for name, post in hidden.items():
        likes = f"/likes/v1/posts/post%2F{post}/likes"
        assert page.request.put(f"{likes}/{user}", headers=headers).status == 403, name
        assert page.request.get(likes, headers=headers).status == 403, name
    assert page.request.put(f"/likes/v1/posts/post%2F{public[0]}/likes/{user}", headers=headers).status == 200

    # The administrator may read all of these posts, but is let in only by the site's filter.
    admin = visit("admin")
    token = ask_route(admin, "token", asked).json()["token"]
    assert claims_of(token)["posts"] == [*allowed, f"post/{hidden['for members']}"]
    for name in ("draft", "private", "protected"):
        html = admin.request.get(f"/?p={hidden[name]}").text()
        assert "Bread" in html and "<like-button" not in html, name


def test_names_stay_text(servers: Servers, visit: Visit) -> None:
    post = servers.add_post()
    markup = '<img src="x" onerror="document.title = 1">'
    dora, eve = servers.add_user("dora", display_name="Tom & Jerry's"), servers.add_user("eve")
    # WordPress strips tags from a name, but other plugins write to the table directly.
    servers.php("$wpdb->update($wpdb->users, ['display_name' => $arguments[0]], ['ID' => $arguments[1]])", markup, eve)
    for user in (dora, eve, "imported-guest"):
        servers.like(post, user)
    page = visit("dora")
    page.goto(f"/?p={post}")
    for text in (markup, "Tom & Jerry's", "and 1 other"):
        expect(liked_by(page)).to_contain_text(text)
    expect(liked_by(page).locator("*")).to_have_count(0)


def test_a_deleted_account_loses_its_likes(servers: Servers, visit: Visit) -> None:
    post, user = servers.add_post(), servers.add_user("fred")
    for liker in (1, user):
        servers.like(post, liker)
    admin = visit("admin")
    delete_account(admin, user)
    wait_until("the like is erased", lambda: servers.likers(post) == ["1"])
    assert servers.ask_node("GET", f"/v1/users/{user}")["erased"]


def test_an_erasure_waits_for_a_node_that_is_down(servers: Servers, visit: Visit) -> None:
    post, user = servers.add_post(), servers.add_user("gus")
    servers.like(post, user)
    admin = visit("admin")
    with servers.stopped_node():
        delete_account(admin, user)
        servers.run_due_retry()
        admin.goto("/wp-admin/")
        expect(notice(admin)).to_contain_text("are not erased yet. http://127.0.0.1:8080 does not answer")
    assert servers.likers(post) == [str(user)]
    servers.run_due_retry()
    assert servers.likers(post) == []
    admin.reload()
    expect(notice(admin)).to_have_count(0)


def test_after_the_last_retry_the_administrator_takes_over(servers: Servers, visit: Visit) -> None:
    post, user = servers.add_post(), servers.add_user("hal")
    servers.like(post, user)
    servers.php("delete_option('sent_mails')")
    with servers.stopped_node():
        servers.php("wp_delete_user($arguments[0])", user)
        servers.php(r"update_option('likewise_failure', ['rounds' => Likewise\FAILED_ROUNDS_MAX - 1])")
        servers.run_due_retry()
    assert servers.php("wp_next_scheduled('likewise_retry')") is False
    [mail] = servers.php("get_option('sent_mails')")
    assert mail["to"] == "admin@shop.example" and "does not answer" in mail["message"]

    admin = visit("admin")
    assert admin.request.get("/wp-admin/admin-post.php?action=likewise_retry").status == 403
    assert servers.likers(post) == [str(user)]
    admin.goto("/wp-admin/")
    notice(admin).get_by_role("link", name="Try again").click()
    expect(notice(admin)).to_have_count(0)
    assert servers.likers(post) == []


def test_a_post_keeps_its_likes_in_the_trash_until_it_is_deleted(servers: Servers) -> None:
    post = servers.add_post()
    servers.like(post, 1)
    servers.php("wp_trash_post($arguments[0])", post)
    assert servers.likers(post) == ["1"]
    servers.php("wp_delete_post($arguments[0], true)", post)
    assert servers.ask_node("GET", f"/v1/posts/post%2F{post}") == {"post": f"post/{post}", "likes": 0, "deleted": True}


@pytest.mark.parametrize("address", ["http://staging.shop.example", f"{SITE}/staging"])
def test_a_clone_changes_no_likes(servers: Servers, address: str) -> None:
    post, user = servers.add_post(), servers.add_user(f"kim{len(address)}")
    servers.like(post, user)
    servers.copy_database("wordpress", "clone", SITE, address)

    def in_clone(expression: str, *arguments: object) -> Any:
        return servers.php(expression, *arguments, constants={"DB_NAME": "clone", "WP_HOME": address})

    assert in_clone("[wp_delete_user($arguments[0]), wp_delete_post($arguments[1], true)->ID]", user, post) == [
        True,
        post,
    ]
    in_clone("do_action('likewise_retry')")
    assert servers.likers(post) == [str(user)]
    assert in_clone("has_action('wp_ajax_likewise_token')") is False, "a user of the clone could like as a real user"
    notices = in_clone("[wp_set_current_user(1), ob_start(), do_action('admin_notices'), ob_get_clean()][3]")
    assert "The plugin is off" in notices and address.removeprefix("http://") in notices

    # The owner publishes the clone's settings, but keeps the real users and posts.
    servers.php('$wpdb->query("REPLACE INTO wp_options (option_name, option_value) $arguments[0]")', DELETIONS_OF_CLONE)
    mark = servers.php("get_option($arguments[0])", f"likewise_delete:users/{user}")
    assert mark and address.removeprefix("http://") not in mark, "a search and replace would make it the real site's"
    servers.php("do_action('likewise_retry')")
    assert servers.likers(post) == [str(user)]
    servers.php("wp_delete_user($arguments[0])", user)
    assert servers.likers(post) == []


@pytest.mark.parametrize(("address", "text"), [(None, "Deletions wait"), ("https://old.example", "The plugin is off")])
def test_deletions_wait_for_the_address_of_the_site(
    servers: Servers, visit: Visit, address: str | None, text: str
) -> None:
    post, user = servers.add_post(), servers.add_user(f"lea{len(text)}")
    servers.like(post, user)
    admin = visit("admin")
    file = servers.settings / "site.url"
    file.unlink()
    try:
        if address:
            file.write_text(address)
        servers.php("wp_delete_user($arguments[0])", user)
        assert servers.likers(post) == [str(user)]
        admin.goto("/wp-admin/")
        expect(notice(admin).first).to_contain_text(text)
        assert ask_route(admin, "token", []).ok == (address is None)
    finally:
        file.write_text("HTTPS://127.0.0.1:8000/\n")
    admin.reload()
    notice(admin).get_by_role("link", name="Try again").click()
    expect(notice(admin)).to_have_count(0)
    assert servers.likers(post) == []


@pytest.mark.parametrize("setting", ["WP_PROXY_HOST", "http_proxy"])
def test_the_token_passes_no_proxy(servers: Servers, monkeypatch: pytest.MonkeyPatch, setting: str) -> None:
    post = servers.add_post()
    servers.like(post, 1)
    with socket.create_server(("127.0.0.1", 0)) as proxy, monkeypatch.context() as environment:
        proxy.setblocking(False)
        port = proxy.getsockname()[1]
        # WordPress uses no proxy for its own host, which here is also that of the node.
        constants = {"WP_SITEURL": "http://wordpress.example"}
        if setting == "WP_PROXY_HOST":
            constants |= {"WP_PROXY_HOST": "127.0.0.1", "WP_PROXY_PORT": str(port)}
        else:
            environment.setenv(setting, f"http://127.0.0.1:{port}")
        servers.php("wp_delete_post($arguments[0], true)->ID", post, constants=constants)
        with pytest.raises(BlockingIOError):
            proxy.accept()
        # Other requests still use the proxy.
        servers.php("wp_remote_get('http://127.0.0.1:8000/', ['timeout' => 1])", constants=constants)
        proxy.accept()[0].close()
    assert servers.likers(post) == []


@pytest.mark.parametrize("outage", [Servers.stopped_node, Servers.frozen_node])
def test_the_page_loads_without_the_node(servers: Servers, visit: Visit, outage: Callable[[Servers], Any]) -> None:
    post = servers.add_post()
    page = visit("admin")
    answers: list[str] = []
    page.on("response", lambda response: answers.append(response.url))
    with outage(servers):
        page.goto(f"/?p={post}", wait_until="load")
        if outage is Servers.frozen_node:
            assert not [url for url in answers if "/likes/" in url], "the page has waited for Apache's timeout"
        expect(page.get_by_text("Flour and water.")).to_be_visible()
        assert ask_route(page, "likers", [f"post/{post}"]).status == 503


def test_counts_refresh_without_a_stream(servers: Servers, visit: Visit) -> None:
    post = servers.add_post()
    guest = visit(None)
    guest.clock.install()
    with guest.expect_response(re.compile("/likes/v1/events")) as stream:
        guest.goto(f"/?p={post}")
    assert stream.value.status == 404
    expect(count(guest)).to_have_text("0")
    servers.like(post, 1)
    guest.clock.fast_forward(31_000)
    expect(count(guest)).to_have_text("1", timeout=15_000)


def test_the_site_serves_neither_secrets_nor_the_dashboard(servers: Servers, visit: Visit) -> None:
    guest = visit(None)
    for path in ("/likes/ui", "/likes/ui/", "/likes//ui/", "/likes/%75i/", "/likes/metrics"):
        assert guest.request.get(SITE + path).status == 404, path
    assert guest.request.get("/wp-content/mu-plugins/likewise.php").text() == ""
    token = (servers.settings / "web.token").read_text().strip()
    key = json.loads((servers.settings / "jwks.json").read_text())["keys"][0]["k"]
    html = visit("admin").request.get(f"/?p={servers.add_post()}").text()
    assert "<like-button" in html and token not in html and key not in html


def test_the_administrator_learns_of_a_key_that_php_cannot_read(servers: Servers, visit: Visit) -> None:
    admin = visit("admin")
    key = servers.settings / "site-key.json"
    shutil.chown(key, "root")
    try:
        admin.goto("/wp-admin/")
        expect(notice(admin)).to_contain_text(f"PHP can't read {key}")
        assert ask_route(admin, "token", []).status == 503
    finally:
        shutil.chown(key, "www-data")


def test_feeds_have_no_button(servers: Servers, visit: Visit) -> None:
    post = servers.add_post()
    for path in ("/?feed=rss2", f"/?rest_route=/wp/v2/posts/{post}"):
        text = visit(None).request.get(path).text()
        assert "Flour and water." in text and "like-button" not in text, path
