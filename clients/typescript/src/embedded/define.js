// Defines the elements, and lets them follow the page's visibility and storage.
import { pageSettings } from "./settings.js";
import { announceClick, endOldClicks, onOutboxStorage } from "./outbox.js";
import { closeSubscriptions, onVisitorChange, scheduleSubscriptions } from "./schedule.js";
import { UserToken } from "./token.js";
import { onStorage, visitorEvents } from "./visitor.js";

/**
 * Defines custom elements, unless this is a server, or the page has loaded them from another node.
 * @param {Record<string, CustomElementConstructor>} classes
 */
export function defineElements(classes) {
  if (typeof customElements === "undefined") return;
  document.addEventListener("visibilitychange", scheduleSubscriptions);
  addEventListener("storage", onStorage);
  addEventListener("storage", onOutboxStorage);
  addEventListener("focus", onReturn);
  document.addEventListener("visibilitychange", onReturn);
  // A page that holds the lock of a stream can't stay in the back-forward cache. Such a page gets no timers.
  addEventListener("pagehide", closeSubscriptions);
  addEventListener("pageshow", scheduleSubscriptions);
  // A page from that cache has missed the events of the storage.
  addEventListener("pageshow", () => announceClick({ key: null }));
  // The page's script may add its listeners only after the elements are defined.
  setTimeout(endOldClicks);
  visitorEvents.addEventListener("change", onVisitorChange);
  for (const [name, element] of Object.entries(classes)) {
    if (!customElements.get(name)) customElements.define(name, element);
  }
}

/** The reader comes back to the page, and may have logged in or out elsewhere. */
function onReturn() {
  if (document.hidden) return;
  UserToken.dropAll();
  pageSettings.login?.doubt();
  announceClick({ key: null });
}
