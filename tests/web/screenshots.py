"""Takes screenshots of the web UI on three nodes with realistic traffic.

Without arguments, it rewrites the README's image. With a folder, it saves every page there: light,
dark and narrow. The fonts-inter package gives the intended font.
"""

import argparse
import pathlib
import time

import import_paths
from management import Management
from nodes import WITH_MQTT, api_of, running
from shop import Shop
from ui import NARROW, WIDE, Ui, chromium
from views import VIEWS, show
from warren_cluster import ROOT

CHART_SECONDS = 70
LOOKS = {"narrow": ("light", NARROW), "dark": ("dark", WIDE), "light": ("light", WIDE)}


def save_page(ui: Ui, api: Management, name: str, folder: pathlib.Path) -> None:
    show(ui, api, name)
    for look, (theme, size) in LOOKS.items():
        ui.page.set_viewport_size(size)
        ui.use_theme(theme)
        ui.page.screenshot(path=folder / f"{name}-{look}.png", full_page=True)


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("folder", nargs="?", type=pathlib.Path)
    folder = parser.parse_args().folder
    with (running(3, settings=WITH_MQTT) as cluster, Shop(cluster, rate=200),
          chromium() as browser):
        time.sleep(CHART_SECONDS)
        ui = Ui(browser, cluster.http_address(1)).sign_in("maria", "secret")
        if folder:
            for name in VIEWS:
                save_page(ui, api_of(cluster), name, folder)
        else:
            ui.page.set_viewport_size({"width": 1280, "height": 832})
            show(ui, api_of(cluster), "overview")
            ui.page.screenshot(path=ROOT / "docs/images/web-ui.png")


if __name__ == "__main__":
    main()
