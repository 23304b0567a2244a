// Light or dark theme: the system's setting until the user chooses one. A classic script in the head of each page, so
// that the page never flashes in the wrong colours. Buttons with data-test="theme" switch it.
(() => {
  const KEY = "likewise-theme";
  const root = document.documentElement;
  const system = matchMedia("(prefers-color-scheme: dark)");
  /** @type {string | null} */
  let chosen = null;
  try {
    chosen = localStorage.getItem(KEY);
  } catch {
    // Storage is disabled: the choice lasts as long as the page.
  }
  const isDark = () => (chosen ? chosen === "dark" : system.matches);
  const show = () => {
    root.dataset.theme = isDark() ? "dark" : "light";
    for (const button of document.querySelectorAll('[data-test="theme"]')) {
      button.setAttribute("aria-pressed", String(isDark()));
    }
  };
  show();
  system.addEventListener("change", show);
  document.addEventListener("DOMContentLoaded", show);
  document.addEventListener("click", (event) => {
    if (!(event.target instanceof Element && event.target.closest('[data-test="theme"]'))) return;
    chosen = isDark() ? "light" : "dark";
    try {
      localStorage.setItem(KEY, chosen);
    } catch {
      // See above.
    }
    show();
  });
})();
