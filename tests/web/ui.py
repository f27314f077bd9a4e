"""Drives the web UI in the distribution's Chromium, by the roles and labels that a user sees."""

import contextlib
import functools
import re
import shutil
import urllib.parse
from collections.abc import Iterator

import npm_packages
import packages
from playwright.sync_api import Browser, Locator, expect, sync_playwright

TIMEOUT_MS = 60_000
WIDE, NARROW = {"width": 1440, "height": 900}, {"width": 390, "height": 800}

expect.set_options(timeout=TIMEOUT_MS)


def quote(name: str) -> str:
    return urllib.parse.quote(name, safe="")


@functools.cache
def axe_source() -> str:
    return (npm_packages.folder_of("axe-core") / "axe.min.js").read_text()


@contextlib.contextmanager
def chromium() -> Iterator[Browser]:
    packages.need({"chromium": "chromium"})
    program = shutil.which("chromium")
    with sync_playwright() as playwright:
        yield playwright.chromium.launch(executable_path=program, args=["--disable-gpu"])


def button(within: Locator, name: str) -> Locator:
    return within.get_by_role("button", name=name, exact=True)


def fill(form: Locator, fields: dict) -> None:
    """Fills fields by their labels. A dict is a table of arguments."""
    for label, value in fields.items():
        field = form.get_by_label(label, exact=True)
        if isinstance(value, dict):
            fill_table(form.get_by_role("group", name=label), value)
        elif isinstance(value, bool):
            form.get_by_role("checkbox", name=re.compile(f"^{label}")).set_checked(value)
        elif field.evaluate("field => field.tagName") == "SELECT":
            field.select_option(value)
        else:
            field.fill(value)


def fill_table(group: Locator, table: dict) -> None:
    for key, value in table.items():
        button(group, "+ Add row").click()
        fill(group.locator(".table-field-row").last, {
            "Key": key, "Value": str(value),
            "Value type": "Number" if isinstance(value, int) else "String"})


class Ui:
    """One tab with its own cookies. A script error or a violation of the CSP fails `check`."""

    def __init__(self, browser: Browser, address: str) -> None:
        self.url = f"http://{address}/"
        self.page = browser.new_context(viewport=WIDE).new_page()
        self.page.set_default_timeout(TIMEOUT_MS)
        self.body = self.page.locator("body")
        self.main = self.page.get_by_role("main")
        self.dialog = self.page.get_by_role("dialog")
        self.errors: list[str] = []
        self.page.on("pageerror", lambda error: self.errors.append(error.stack or error.message))
        self.page.on("console", self._note_violation)

    def _note_violation(self, message) -> None:
        if "Content Security Policy" in message.text:
            self.errors.append(message.text)

    def __enter__(self) -> Ui:
        return self

    def __exit__(self, *_: object) -> None:
        self.page.context.close()
        self.check()

    def check(self) -> None:
        errors, self.errors = self.errors, []
        assert not errors, errors

    def enter_password(self, user: str, password: str) -> None:
        fill(self.main, {"Username": user, "Password": password})
        button(self.main, "Sign in").click()

    def sign_in(self, user: str = "guest", password: str = "guest") -> Ui:
        self.page.goto(self.url)
        self.enter_password(user, password)
        expect(button(self.body, "Sign out")).to_be_visible()
        return self

    def open(self, view: str) -> None:
        self.page.evaluate("""view => new Promise(done => {
            addEventListener("hashchange", () => setTimeout(done), {once: true});
            history.replaceState(null, "", "#");
            location.hash = view;
        })""", view)
        expect(self.main.locator(".loading")).to_have_count(0)

    def card(self, title: str) -> Locator:
        return self.main.get_by_role("region", name=title, exact=True)

    def row(self, text: str, card: str = "") -> Locator:
        return (self.card(card) if card else self.main).locator("tbody tr").filter(has_text=text)

    def names(self) -> Locator:
        return self.main.locator("tbody td:first-child")

    def figure(self, label: str) -> Locator:
        return self.main.locator(".figures > div").filter(has_text=label).locator("dd")

    def begin(self, action: str, fields: dict | None = None, within: Locator | None = None) -> None:
        """Opens an action's dialog and fills it."""
        button(within or self.main, action).click()
        expect(self.dialog).to_be_visible()
        expect(self.dialog.locator(".loading")).to_have_count(0)
        fill(self.dialog, fields or {})
        self.check_accessibility("dialog")

    def submit(self) -> None:
        self.dialog.locator("[type=submit]").click()

    def act(self, action: str, fields: dict | None = None, within: Locator | None = None,
            warning: str = "") -> None:
        """Completes an action whose dialog closes when it has succeeded."""
        self.begin(action, fields, within)
        expect(self.dialog).to_contain_text(warning)
        self.submit()
        expect(self.dialog).to_have_text([])

    def save_policy(self, action: str, fields: dict) -> None:
        """For a policy that drops no messages."""
        self.begin(action, fields)
        self.submit()
        button(self.dialog, "Save policy").click()
        expect(self.dialog).to_have_text([])

    def download(self, action: str) -> str:
        with self.page.expect_download() as started:
            button(self.main, action).click()
        return started.value.path().read_text(encoding="utf-8-sig")

    def use_theme(self, theme: str) -> None:
        self.page.emulate_media(color_scheme=theme)
        expect(self.page.locator("html")).to_have_attribute("data-theme", theme)

    def check_accessibility(self, selector: str = "html", **options: object) -> None:
        if selector != "dialog":
            # An action can show its result before its dialog closes, and axe skips what is behind
            # an open dialog.
            expect(self.dialog.locator("[aria-busy=true]")).to_have_count(0)
        if not self.page.evaluate("'axe' in window"):
            self.page.evaluate(axe_source())
        findings = self.page.evaluate("""async ([selector, options]) =>
            (await axe.run(selector, {resultTypes: ["violations"], ...options})).violations.map(
                ({id, nodes}) => [id, nodes[0].html, nodes[0].failureSummary])""",
            [selector, options])
        assert not findings, (self.page.url, findings)

    def check_that_nothing_is_cut(self) -> None:
        """At the width of a phone."""
        self.page.set_viewport_size(NARROW)
        too_wide = self.page.evaluate("""[...document.querySelectorAll("html, .card, .table")]
            .filter(box => box.scrollWidth > box.clientWidth).map(box => box.innerText)""")
        self.page.set_viewport_size(WIDE)
        assert not too_wide, (self.page.url, too_wide)
