// One reader of the site, with a browser profile of their own.

import { join } from "node:path";
import type { Browser, Page } from "playwright-core";
import { expect, onTestFinished } from "vitest";
import { siteUrl } from "./servers";

export class Reader {
  /** The errors and warnings of the browser's console. */
  readonly errors: string[] = [];
  /** The paths of the requests for tokens and to the node. */
  readonly requestsForLikes: string[] = [];
  /** How often the browser has loaded a whole page. */
  pageLoads = 0;

  private constructor(readonly page: Page) {
    page.on("domcontentloaded", () => this.pageLoads++);
    page.on("request", (request) => {
      const { pathname } = new URL(request.url());
      if (pathname === "/api/like-token" || pathname.startsWith("/v1/")) this.requestsForLikes.push(pathname);
    });
    page.on("pageerror", (error) => this.errors.push(String(error)));
    page.on("console", (message) => {
      if (!["error", "warning"].includes(message.type())) return;
      this.errors.push(`${message.location().url}: ${message.text()}`);
    });
  }

  static async open(browser: Browser, path: string): Promise<Reader> {
    const context = await browser.newContext({ baseURL: siteUrl.origin });
    onTestFinished(() => context.close());
    const reader = new Reader(await context.newPage());
    await reader.page.goto(path);
    return reader;
  }

  async logIn(name: string): Promise<void> {
    await this.click(name);
    await this.page.getByRole("button", { name, pressed: true }).waitFor();
  }

  async logOut(): Promise<void> {
    await this.click("Log out");
    await this.page.getByRole("button", { name: "Log out" }).waitFor({ state: "hidden" });
  }

  async click(name: string): Promise<void> {
    await this.page.getByRole("button", { name }).click();
  }

  async follow(title: string): Promise<void> {
    await this.page.getByRole("link", { name: title }).click();
    await this.seesTitle(title);
  }

  async goBackTo(title: string): Promise<void> {
    await this.page.goBack();
    await this.seesTitle(title);
  }

  async seesTitle(name: string): Promise<void> {
    await this.page.getByRole("heading", { name, level: 1 }).waitFor();
  }

  /** Waits until the reactions have these labels. A pressed button is in brackets. */
  async seesReactions(expected: string): Promise<void> {
    const buttons = this.page.getByRole("toolbar").getByRole("button");
    const describe = (all: Element[]) =>
      all.map(({ ariaLabel, ariaPressed }) => (ariaPressed === "true" ? `[${ariaLabel}]` : ariaLabel)).join(" ");
    await expect.poll(() => buttons.evaluateAll(describe)).toBe(expected);
  }

  async seesFeedCounts(...expected: string[]): Promise<void> {
    const counts = this.page.locator(".count:visible");
    const readCounts = async () => {
      // On a busy machine, the server can miss its short deadline, and then renders no counts at all.
      try {
        await counts.first().waitFor({ timeout: 5000 });
      } catch {
        await this.page.reload();
      }
      return counts.allTextContents();
    };
    await expect.poll(readCounts).toEqual(expected);
  }

  /** Saves the page in two sizes and two themes, if SCREENSHOTS names a folder. */
  async saveScreenshots(name: string): Promise<void> {
    const folder = process.env.SCREENSHOTS;
    if (!folder) return;
    const sizes = { phone: { width: 375, height: 760 }, desktop: { width: 1100, height: 760 } };
    for (const [device, size] of Object.entries(sizes)) {
      await this.page.setViewportSize(size);
      for (const colorScheme of ["dark", "light"] as const) {
        await this.page.emulateMedia({ colorScheme });
        await this.page.screenshot({ path: join(folder, `nextjs-${name}-${device}-${colorScheme}.png`) });
      }
    }
  }
}
