"""Runs a shop on three temporary nodes and photographs its console. `make console-pictures` writes
the pictures to docs/operate/console.

    python -m squorum_tests.reports.console_pictures docs/operate/console
"""

import argparse
import io
import shutil
import tempfile
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path
from typing import Literal

from PIL import Image
from playwright.sync_api import Page, sync_playwright

from squorum_tests.nodes.cluster import on_loopback
from squorum_tests.reports.console_pictures import traffic
from squorum_tests.reports.console_pictures.shop import Shop
from squorum_tests.sqs.client import ACCOUNT, REGION

QUEUES = f"queues/{ACCOUNT}/{REGION}"
# The traffic continues for this long while the pictures are taken.
PHOTO_SECONDS = 30


def show(page: Page, url: str, selector: str, theme: Literal["light", "dark"] = "light") -> None:
    page.emulate_media(color_scheme=theme)
    page.goto("about:blank")
    page.goto(url)
    page.wait_for_selector(selector)
    page.wait_for_selector(".skeleton", state="detached")


def save(page: Page, path: Path) -> None:
    """A palette of 256 colors makes the file about a third of the size."""
    page.mouse.move(0, 0)
    picture = Image.open(io.BytesIO(page.screenshot())).convert("RGB")
    picture.quantize(method=Image.Quantize.MAXCOVERAGE, kmeans=1).save(path, optimize=True)


def photograph(console: str, directory: Path) -> None:
    directory.mkdir(parents=True, exist_ok=True)
    with sync_playwright() as playwright:
        browser = playwright.chromium.launch(executable_path=shutil.which("chromium"))
        page = browser.new_page(viewport={"width": 1360, "height": 860}, device_scale_factor=1.5)
        show(page, f"{console}#/queues", ".sparkline")
        save(page, directory / "queues.png")
        show(page, f"{console}#/{QUEUES}/orders-dlq/messages", ".preview", "dark")
        for row in (0, 1):
            page.get_by_role("checkbox", name="Select message").nth(row).check()
        page.locator(".preview").nth(2).click()
        save(page, directory / "messages.png")
        show(page, f"{console}#/", "canvas")
        problems = page.get_by_role("region", name="Problems").bounding_box()
        page.set_viewport_size(
            {"width": 1360, "height": int(problems["y"] + problems["height"]) + 15}
        )
        save(page, directory / "overview.png")
        browser.close()


def main() -> None:
    parser = argparse.ArgumentParser()
    parser.add_argument("directory", type=Path)
    parser.add_argument("--seconds", type=int, default=600, help="length of the charts' history")
    arguments = parser.parse_args()
    with tempfile.TemporaryDirectory() as directory, ThreadPoolExecutor(1) as pool:
        cluster = on_loopback(Path(directory))
        for number, node in enumerate(cluster.nodes, 1):
            node.arguments = (*node.arguments, "--name", f"node{number}")
        try:
            cluster.start()
            shop = Shop(cluster.endpoints[0])
            shop.open()
            traffic.run(shop, range(arguments.seconds))
            rest = range(arguments.seconds, arguments.seconds + PHOTO_SECONDS)
            running = pool.submit(traffic.run, shop, rest)
            console = f"http://127.0.0.1:{cluster.nodes[0].admin_port}/console/"
            photograph(console, arguments.directory)
            running.result()
        finally:
            cluster.kill(0, 1, 2)


if __name__ == "__main__":
    main()
