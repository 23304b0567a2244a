"""MariaDB, WordPress behind Apache, and a node, set up as docs/building/php.md says. `run` provides the namespaces."""

import json
import os
import shutil
import signal
import socket
import subprocess
import time
from collections.abc import Callable, Iterator
from contextlib import contextmanager
from pathlib import Path
from typing import Any
from urllib.parse import quote
from urllib.request import Request, urlopen

from guide_blocks import blocks_under

HERE = Path(__file__).resolve().parent
EXAMPLE = HERE.parents[2] / "examples/wordpress"
PAGE = "building/php.md"
SITE = "http://127.0.0.1:8000"
NODE = "http://127.0.0.1:8080"
DEADLINE_SECONDS = 60

# Debian's example for WordPress, with Debian's default modules and those of `a2enmod proxy_http`.
APACHE_SETTINGS = """
ServerName 127.0.0.1
Listen 127.0.0.1:8000
User www-data
Group www-data
DefaultRuntimeDir {work}
PidFile {work}/apache.pid
ErrorLog {work}/apache.log
Include /etc/apache2/mods-available/mpm_prefork.load
Include /etc/apache2/mods-available/authz_core.load
Include /etc/apache2/mods-available/alias.load
Include /etc/apache2/mods-available/dir.load
Include /etc/apache2/mods-available/mime.load
Include /etc/apache2/mods-available/php*.load
Include /etc/apache2/mods-available/php*.conf
Include /etc/apache2/mods-available/proxy.load
Include /etc/apache2/mods-available/proxy_http.load
# Otherwise Apache can close an idle connection just as a test reuses the connection.
KeepAlive Off
TypesConfig /etc/mime.types
DirectoryIndex index.php
<VirtualHost *:8000>
DocumentRoot /usr/share/wordpress
Alias /wp-content /var/lib/wordpress/wp-content
{lines_of_the_page}
</VirtualHost>
"""


def run(*command: str | Path, folder: Path | None = None) -> str:
    result = subprocess.run(command, cwd=folder, capture_output=True, text=True, timeout=DEADLINE_SECONDS, check=False)
    assert result.returncode == 0, f"{command} has failed:\n{result.stdout}{result.stderr}"
    return result.stdout


def wait_until(description: str, condition: Callable[[], bool]) -> None:
    deadline = time.monotonic() + DEADLINE_SECONDS
    while not condition():
        assert time.monotonic() < deadline, f"waited in vain until {description}"
        time.sleep(0.05)


def is_listening(address: int | Path) -> bool:
    with socket.socket(socket.AF_INET if isinstance(address, int) else socket.AF_UNIX) as probe:
        return probe.connect_ex(("127.0.0.1", address) if isinstance(address, int) else str(address)) == 0


def responds(url: str) -> bool:
    try:
        with urlopen(url, timeout=DEADLINE_SECONDS):
            return True
    except OSError:
        return False


class Servers:
    def __init__(self) -> None:
        assert os.getpid() == 1, "these tests would change this machine; start them with the script `run`"
        self.work = Path(os.environ["WORK"])
        self.settings = self.work / "likewise"
        self.binary = os.environ["LIKEWISE_BINARY"]
        run("ip", "link", "set", "lo", "up")
        self.start_database()
        self.install_wordpress()
        run(self.binary, "init", "logins", SITE, "--dir", self.settings, "--backup", self.work / "backup")
        self.start_node()
        [commands] = blocks_under(PAGE, "Install the plugin", "sh")
        commands = commands.replace("/etc/likewise", str(self.settings)).replace("https://shop.example", SITE)
        run("sh", "-ec", commands, folder=EXAMPLE)
        self.start_apache()

    def start(self, name: str, *command: str | Path) -> subprocess.Popen[bytes]:
        with (self.work / f"{name}.log").open("ab") as log:
            return subprocess.Popen(command, stdout=log, stderr=log, start_new_session=True)

    def start_database(self) -> None:
        folder = self.work / "database"
        run("install", "-d", "-o", "mysql", folder)
        options = ["--no-defaults", f"--datadir={folder}", "--user=mysql", "--innodb-log-file-size=8M"]
        run("mariadb-install-db", *options, "--auth-root-authentication-method=normal", "--skip-test-db")
        # The script has taken the folder away from other users, but PHP needs the socket.
        folder.chmod(0o755)
        address = folder / "socket"
        self.start("database", "mariadbd", *options, "--skip-networking", f"--socket={address}")
        wait_until("MariaDB listens", lambda: is_listening(address))
        self.database_options = ["--no-defaults", f"--socket={address}"]
        run("mariadb", *self.database_options, "-e", "CREATE DATABASE wordpress")

    def copy_database(self, source: str, target: str, old_address: str, new_address: str) -> None:
        """Does what the tools for staging do: copies all tables, and replaces the site's address in them."""
        dump = self.work / "dump.sql"
        dump.write_text(run("mariadb-dump", *self.database_options, source).replace(old_address, new_address))
        run("mariadb", *self.database_options, "-e", f"CREATE OR REPLACE DATABASE {target}")
        run("mariadb", *self.database_options, target, "-e", f"source {dump}")

    def install_wordpress(self) -> None:
        """Covers Debian's two folders with temporary ones, so that the paths of the page work as they are."""
        settings, state = self.work / "wordpress-settings", self.work / "wordpress-state"
        plugins, themes = state / "wp-content/mu-plugins", state / "wp-content/themes"
        for folder in (settings, plugins, themes):
            folder.mkdir(parents=True)
        shutil.copy(HERE / "config-default.php", settings)
        shutil.copy(HERE / "site-rules.php", plugins)
        (themes / "twentytwentythree").symlink_to("/usr/share/wordpress/wp-content/themes/twentytwentythree")
        run("install", "-o", "www-data", "/dev/null", self.work / "php.log")
        run("mount", "--bind", settings, "/etc/wordpress")
        run("mount", "--bind", state, "/var/lib/wordpress")
        run("env", "HTTP_HOST=127.0.0.1", "php", HERE / "install.php")

    def start_apache(self) -> None:
        [lines] = blocks_under(PAGE, "Pass `/likes/`", "apache")
        file = self.work / "apache.conf"
        file.write_text(APACHE_SETTINGS.format(work=self.work, lines_of_the_page=lines))
        self.start("apache", "apache2", "-f", file, "-D", "FOREGROUND")
        wait_until("Apache listens", lambda: is_listening(8000))

    def start_node(self) -> None:
        self.node = self.start("node", self.binary, "serve", "--config", self.settings / "likewise.toml")
        wait_until("the node is ready", lambda: responds(f"{NODE}/readyz"))

    @contextmanager
    def stopped_node(self) -> Iterator[None]:
        self.node.terminate()
        self.node.wait(DEADLINE_SECONDS)
        try:
            yield
        finally:
            self.start_node()

    @contextmanager
    def frozen_node(self) -> Iterator[None]:
        self.node.send_signal(signal.SIGSTOP)
        try:
            yield
        finally:
            self.node.send_signal(signal.SIGCONT)

    def ask_node(self, method: str, path: str) -> Any:
        token = (self.settings / "admin.token").read_text().strip()
        request = Request(NODE + path, method=method, headers={"Authorization": f"Bearer {token}"})
        with urlopen(request, timeout=DEADLINE_SECONDS) as response:
            return json.load(response)

    def like(self, post: int, user: int | str) -> None:
        self.ask_node("PUT", f"/v1/posts/post%2F{post}/likes/{quote(str(user))}")

    def likers(self, post: int) -> Any:
        return self.ask_node("GET", f"/v1/posts/post%2F{post}/likes")["users"]

    def php(self, expression: str, *arguments: object, constants: dict[str, str] | None = None) -> Any:
        """Evaluates an expression in WordPress, where `$arguments` has the arguments. `constants` change the settings."""
        code = f"""
            foreach (json_decode($argv[2], true) as $name => $value) define($name, $value);
            require '/usr/share/wordpress/wp-load.php';
            require ABSPATH . 'wp-admin/includes/user.php';
            $arguments = json_decode($argv[1], true);
            echo json_encode({expression});
        """
        inputs = [json.dumps(arguments), json.dumps(constants or {})]
        return json.loads(run("env", "HTTP_HOST=127.0.0.1", "php", "-r", code, *inputs))

    def add_post(self, **fields: str) -> int:
        post = {"post_title": "Bread", "post_content": "Flour and water.", "post_status": "publish", **fields}
        return int(self.php("wp_insert_post($arguments[0], true)", post))

    def add_user(self, login: str, **fields: str) -> int:
        user = {"user_login": login, "user_pass": "example", "role": "subscriber", **fields}
        return int(self.php("wp_insert_user($arguments[0])", user))

    def run_due_retry(self) -> None:
        """Moves the plugin's next retry into the past, and lets WordPress run that retry."""
        assert self.php("wp_next_scheduled('likewise_retry')"), "no retry is scheduled"
        self.php("[wp_clear_scheduled_hook('likewise_retry'), wp_schedule_single_event(1, 'likewise_retry')]")
        assert responds(f"{SITE}/wp-cron.php")
