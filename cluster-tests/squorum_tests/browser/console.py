"""A browser tab with the console, which records anything that the page must never do."""

import contextlib
import re
import shutil
from collections.abc import Callable, Iterator

from playwright.sync_api import Browser, Error, Locator, Request, Response, expect, sync_playwright

from squorum_tests.repository import ROOT
from squorum_tests.sqs.access_keys import AccessKey
from squorum_tests.sqs.client import ACCOUNT, REGION

AXE = ROOT / "console/node_modules/axe-core/axe.min.js"
LAUNCHER = ROOT / "cluster-tests/squorum_tests/browser/isolated_chromium.py"
# This only detects hangs, so it is long enough for a loaded machine.
TIMEOUT_MS = 60_000
# A name for the loopback address. Unlike that address, it is not a secure context for the browser.
HOST_NAME = "console.test"
# No other name resolves, so the browser cannot reach anything beyond this machine.
RESOLVER_RULES = f"MAP {HOST_NAME} 127.0.0.1, MAP * ~NOTFOUND, EXCLUDE 127.0.0.1"
REPORT_VIOLATIONS = """addEventListener("securitypolicyviolation",
    (event) => reportIncident(`${event.violatedDirective} blocked ${event.blockedURI}`))"""
RUN_AXE = """async () => {
    const { violations } = await axe.run({ preload: false, resultTypes: ["violations"] });
    return violations
        .filter(({ impact }) => ["serious", "critical"].includes(impact))
        .flatMap(({ id, nodes }) => nodes.map((it) => `${id}: ${it.html} ${it.failureSummary}`));
}"""
FINISH_ANIMATIONS = """() => document.getAnimations()
    .filter((it) => it.effect.getComputedTiming().endTime < Infinity)
    .forEach((it) => it.finish())"""
VISIBLE_TEXT = "(document.querySelector('dialog[open]') ?? document.body).innerText"
FAILED_REQUESTS_SHOWN = 10
CHARACTERS_SHOWN = 2000
OVERFLOW = "document.documentElement.scrollWidth - document.documentElement.clientWidth"


@contextlib.contextmanager
def chromium() -> Iterator[Browser]:
    """Starts the system's Chromium. Playwright's own browsers are never downloaded."""
    assert shutil.which("chromium"), "Chromium is missing; run scripts/install-test-tools"
    assert AXE.exists(), "axe-core is missing; run scripts/console install"
    expect.set_options(timeout=TIMEOUT_MS)
    arguments = [f"--host-resolver-rules={RESOLVER_RULES}", "--no-proxy-server"]
    with sync_playwright() as playwright:
        browser = playwright.chromium.launch(executable_path=LAUNCHER, args=arguments)
        yield browser
        browser.close()


def queue_route(name: str, tab: str = "") -> str:
    return f"queues/{ACCOUNT}/{REGION}/{name}/{tab}".removesuffix("/")


def function_route(name: str) -> str:
    return f"functions/{name}"


def topic_route(name: str) -> str:
    return f"topics/{ACCOUNT}/{REGION}/{name}"


class Console:
    """`base` is the URL of the admin port, including any path prefix, without a final slash."""

    def __init__(self, browser: Browser, base: str) -> None:
        self.base = base
        self.requests: list[Request] = []
        # Script errors, alerts, policy violations and requests that leave `base`.
        self.incidents: list[str] = []
        self._failed_requests: list[str] = []
        self.context = browser.new_context(viewport={"width": 1280, "height": 800})
        self.context.set_default_timeout(TIMEOUT_MS)
        self.context.expose_function("reportIncident", lambda text: self.incidents.append(text))
        self.context.add_init_script(REPORT_VIOLATIONS)
        self.context.on("request", self._record)
        self.context.on("requestfailed", lambda it: self._record_failure(it, it.failure))
        self.context.on("response", self._record_response)
        self.page = self.context.new_page()
        self.page.on("pageerror", lambda error: self.incidents.append(f"script error: {error}"))
        self.page.on("dialog", lambda dialog: self.incidents.append(f"alert: {dialog.message}"))
        self.main = self.page.get_by_role("main")
        self.dialog = self.page.get_by_role("dialog")

    def _record(self, request: Request) -> None:
        self.requests.append(request)
        if not request.url.startswith((f"{self.base}/", "blob:", "data:")):
            self.incidents.append(f"request to {request.url}")

    def _record_response(self, response: Response) -> None:
        if not response.ok:
            self._record_failure(response.request, response.status)

    def _record_failure(self, request: Request, reason: object) -> None:
        self._failed_requests.append(f"{request.method} {request.url}: {reason}")

    def describe(self) -> str:
        """Returns the latest requests that failed, and the text of the open dialog or the page."""
        lines = self._failed_requests[-FAILED_REQUESTS_SHOWN:]
        with contextlib.suppress(Error):
            lines.append(self.page.evaluate(VISIBLE_TEXT)[:CHARACTERS_SHOWN])
        return "\n".join(lines)

    def open(self, route: str = "") -> None:
        self.page.goto(f"{self.base}/console/#/{route}")

    def count_clicks(self) -> Callable[[], int]:
        """Call this before opening a page. Returns a function that counts the clicks on it."""
        self.context.add_init_script("clicks = 0; addEventListener('click', () => clicks++, true)")
        return lambda: self.page.evaluate("clicks")

    def sign_in(self, key: AccessKey) -> None:
        self.page.get_by_label("Access key ID").fill(key.id)
        self.page.get_by_label("Secret access key").fill(key.secret)
        self.button("Sign in").click()

    def button(self, name: str | re.Pattern[str]) -> Locator:
        return self.main.get_by_role("button", name=name, exact=True)

    def choose(self, name: str) -> None:
        """Chooses an action from the page's menu."""
        self.button("More actions").click()
        self.main.get_by_role("menuitem", name=name, exact=True).click()

    def act_on_listed(self, queue: str, action: str) -> None:
        """Selects the listed messages of a queue, and starts an action on them."""
        self.open(queue_route(queue, "messages"))
        self.main.get_by_role("checkbox", name="Select all listed messages").check()
        self.button(action).click()

    def link(self, name: str) -> Locator:
        return self.main.get_by_role("link", name=name, exact=True)

    def heading(self, name: str) -> Locator:
        return self.main.get_by_role("heading", name=name, exact=True)

    def region(self, name: str) -> Locator:
        return self.main.get_by_role("region", name=name, exact=True)

    def rows(self, table: str) -> Locator:
        """Returns the rows of a table, without its header."""
        found = self.main.get_by_role("table", name=table, exact=True)
        return found.get_by_role("rowgroup").nth(1).get_by_role("row")

    def field(self, label: str) -> Locator:
        """Returns a form control of the open dialog."""
        return self.dialog.get_by_label(label, exact=True)

    def dialog_button(self, name: str) -> Locator:
        return self.dialog.get_by_role("button", name=name, exact=True)

    def submit(self, name: str, confirm: str | None = None) -> None:
        """Submits the open dialog. A dialog that asks for a name must refuse until it is typed."""
        if confirm is not None:
            expect(self.dialog_button(name)).to_be_disabled()
            self.field(f"Type {confirm} to confirm").fill(confirm)
        self.dialog_button(name).click()

    def save(self, name: str, confirm: str | None = None) -> None:
        """Submits a dialog that closes when it succeeds."""
        self.submit(name, confirm)
        expect(self.dialog).to_have_count(0)

    def refuse(self, name: str, label: str, reason: str) -> None:
        """Submits a dialog that must blame the field `label`, and move the focus to it."""
        self.submit(name)
        alert = self.dialog.get_by_role("alert")
        expect(alert).to_contain_text(re.compile(f"^{re.escape(label)}: .*{re.escape(reason)}"))
        expect(self.dialog.locator(":focus")).to_have_attribute("aria-invalid", "true")

    def finish(self, summary: str) -> None:
        """Waits for a dialog's progress to end with `summary`, and closes the dialog."""
        expect(self.dialog.get_by_role("status")).to_contain_text(summary)
        self.save("Close")

    def wait_until_loaded(self) -> None:
        expect(self.page.get_by_role("status", name="Loading")).to_have_count(0)

    def serious_violations(self) -> list[str]:
        """Returns the serious and critical accessibility problems that axe finds."""
        if not self.page.evaluate("'axe' in window"):
            self.page.evaluate(AXE.read_text() + ";null")
        # The contrast of an element that is fading in would depend on the machine's speed.
        self.page.evaluate(FINISH_ANIMATIONS)
        return self.page.evaluate(RUN_AXE)

    def overflow_pixels(self) -> int:
        """Returns how far the page can be scrolled horizontally."""
        return self.page.evaluate(OVERFLOW)
