"""Fails the site's build if a link or anchor is broken, or if a page is missing from the navigation.

MkDocs only checks anchors since version 1.6, which Debian 12 and Ubuntu 24.04 do not have.
"""

import logging
import re
from pathlib import Path
from urllib.parse import unquote, urlsplit

log = logging.getLogger("mkdocs.hooks.check_links")


def on_nav(nav, config, files):
    listed = {page.file.src_path for page in nav.pages}
    for file in files.documentation_pages():
        if file.src_path not in listed:
            log.warning("%s is missing from nav in mkdocs.yml", file.src_path)


def on_post_build(config):
    site = Path(config["site_dir"]).resolve()
    pages = {page: page.read_text("utf-8") for page in site.rglob("*.html") if page.name != "404.html"}
    for page, text in pages.items():
        for link in sorted(set(re.findall(r'<\w[^<>]* (?:href|src)="([^"]+)"', text))):
            url = urlsplit(link)
            if url.scheme:
                continue
            target = (page.parent / unquote(url.path)).resolve() if url.path else page
            if not target.exists() or (url.fragment and f'id="{url.fragment}"' not in pages.get(target, "")):
                log.warning("%s links to %s, which does not exist", page.relative_to(site), link)
