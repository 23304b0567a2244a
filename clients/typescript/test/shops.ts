// The owner's site for docs/building/logins.md, in Django and in Express, with the guide's route and tags.
// On both sites, the address /login/USER logs a user in.

import { match } from "node:assert/strict";
import { spawn } from "node:child_process";
import { mkdirSync, writeFileSync } from "node:fs";
import type { TestContext } from "node:test";

import { documentOf } from "./browser.js";
import { codeOf } from "./manual.js";
import { eventually } from "./nodes.js";
import { shell } from "./server.js";

const PAGE = "building/logins.md";
const FOLDER = "/run/shop";
const blocksOf = codeOf(PAGE);

const DJANGO_SETTINGS = `
SECRET_KEY = "only for this test"
ALLOWED_HOSTS = ["*"]
ROOT_URLCONF = "urls"
USE_THOUSAND_SEPARATOR = True
INSTALLED_APPS = ["django.contrib.auth", "django.contrib.contenttypes", "django.contrib.sessions"]
MIDDLEWARE = [
    "django.contrib.sessions.middleware.SessionMiddleware",
    "django.middleware.common.CommonMiddleware",
    "django.contrib.auth.middleware.AuthenticationMiddleware",
]
DATABASES = {"default": {"ENGINE": "django.db.backends.sqlite3", "NAME": "shop.sqlite3"}}
TEMPLATES = [{
    "BACKEND": "django.template.backends.django.DjangoTemplates",
    "DIRS": ["."],
    "OPTIONS": {"context_processors": ["django.contrib.auth.context_processors.auth"]},
}]
`;

// The last pattern takes every address, as that of a content management system does.
const DJANGO_URLS = `
import warnings

from django import shortcuts, urls
from django.contrib import auth

# A deprecated call would stop all likes at the next major release of PyJWT.
warnings.filterwarnings("error", message=".*PyJWT 3")


def log_in(request, number):
    user, _ = auth.get_user_model().objects.get_or_create(pk=number, username=f"user-{number}")
    auth.login(request, user)
    return shortcuts.redirect("/")


urlpatterns = [urls.path("login/<int:number>", log_in), urls.re_path("", shortcuts.render, {"template_name": "page.html"})]
`;

const EXPRESS_APP = `
import { readFileSync } from "node:fs";
import express from "express";
import session from "express-session";

const app = express();
app.use(session({ secret: "only for this test", resave: false, saveUninitialized: false }));
app.get("/login/:number", (request, response) => {
  request.session.userId = Number(request.params.number);
  response.redirect("/");
});
app.get(["/", "/login"], (request, response) => {
  response.send(readFileSync("page.html", "utf8"));
});
app.listen(3000, "127.0.0.1");
`;

function writePage() {
  const [tags] = blocksOf("5.");
  writeFileSync(`${FOLDER}/page.html`, documentOf(`<h1>A product</h1>${tags}`));
}

/** Mounts a folder within that of the site, because the site's user may be unable to reach the original. */
function mount(folder: string, name: string) {
  mkdirSync(`${FOLDER}/${name}`, { recursive: true });
  shell(`mount --bind '${folder}' ${FOLDER}/${name}`);
}

/** Runs the site as the user of the guide, who can't read the node's own copy of the key. */
async function run(t: TestContext, command: string) {
  shell(`chown www-data ${FOLDER}`);
  const [uid, gid] = ["-u", "-g"].map((flag) => Number(shell(`id ${flag} www-data`)));
  const site = spawn("sh", ["-ec", command], { cwd: FOLDER, uid, gid, stdio: ["ignore", "ignore", "inherit"] });
  t.after(() => site.kill());
  await eventually(() => match(shell("curl -sS http://127.0.0.1:3000/"), /A product/));
}

/** `environment` is a virtual environment with only Django and PyJWT. */
export async function startDjango(t: TestContext, environment: string) {
  mount(shell(`echo '${environment}'/lib/*/site-packages`).trim(), "packages");
  writePage();
  writeFileSync(`${FOLDER}/settings.py`, DJANGO_SETTINGS);
  writeFileSync(`${FOLDER}/urls.py`, DJANGO_URLS + blocksOf("In Django")[0]);
  // Debian's Python, because that of the environment may be in a home folder.
  const django = "env PYTHONPATH=packages /usr/bin/python3 -m django";
  await run(t, `${django} migrate --settings settings; exec ${django} runserver --settings settings --noreload 127.0.0.1:3000`);
}

export async function startExpress(t: TestContext) {
  mount("node_modules", "node_modules");
  writePage();
  writeFileSync(`${FOLDER}/app.mjs`, EXPRESS_APP + blocksOf("In Express")[0]);
  await run(t, "exec node app.mjs");
}
