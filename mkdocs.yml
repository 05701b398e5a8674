# ./dev docs builds the site in target/site.
site_name: Holdfast
site_description: One IP address that always points to a healthy server, and a Docker Swarm that comes back by itself.
site_dir: target/site
strict: true
use_directory_urls: false
hooks: [deploy/site/check_links.py]

theme:
  name: material
  # The site loads nothing from other servers.
  font: false
  icon: { logo: material/anchor }
  features: [navigation.sections, navigation.footer, content.code.copy, search.highlight]
  palette:
    - media: "(prefers-color-scheme: light)"
      scheme: default
      primary: teal
      toggle: { icon: material/weather-night, name: Dark }
    - media: "(prefers-color-scheme: dark)"
      scheme: slate
      primary: teal
      toggle: { icon: material/weather-sunny, name: Light }

markdown_extensions:
  - pymdownx.highlight
  - pymdownx.superfences
  - toc: { permalink: true }

nav:
  - Home: index.md
  - Tutorial: tutorial.md
  - Known limits: limits.md
  - How to:
      - Set it up:
          - how-to/install.md
          - how-to/keepalived.md
          - how-to/container.md
          - how-to/ansible.md
          - how-to/two-hosts.md
          - how-to/cloud.md
      - Run services:
          - how-to/service-vip.md
          - how-to/traefik.md
          - how-to/dns.md
          - how-to/database.md
      - Look after it:
          - how-to/alerts.md
          - how-to/upgrade.md
          - how-to/settings.md
          - how-to/hosts.md
          - how-to/change-vip.md
          - how-to/rotate-token.md
      - how-to/troubleshooting.md
      - how-to/after-recovery.md
  - Explanation:
      - explanation/failover.md
      - explanation/recovery.md
      - explanation/security.md
  - Reference:
      - reference/configuration.md
      - reference/commands.md
      - reference/labels.md
      - reference/findings.md
      - reference/actions.md
      - reference/metrics.md
      - reference/files.md
      - reference/keepalived.md
      - glossary.md
  - Contributing:
      - contributing/design.md
      - contributing/testing.md
      - contributing/races.md
      - contributing/release.md
