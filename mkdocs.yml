# ./dev docs builds the site in target/site.
site_name: Holdfast
site_description: "High availability for Docker Swarm: virtual IP failover and automatic quorum recovery."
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
  - Known limitations: limits.md
  - Measurements: measurements.md
  - How-to guides:
      - Installation:
          - how-to/install.md
          - how-to/keepalived.md
          - how-to/vip-only.md
          - how-to/two-hosts.md
          - how-to/fence-check.md
          - how-to/cloud.md
          - how-to/uninstall.md
      - Running services:
          - how-to/database.md
          - how-to/service-vip.md
      - Administration:
          - how-to/alerts.md
          - how-to/upgrade.md
          - how-to/administration.md
  - Incidents:
      - how-to/troubleshooting.md
      - runbooks.md
  - Concepts:
      - explanation/failover.md
      - explanation/recovery.md
      - explanation/security.md
  - Reference:
      - reference/configuration.md
      - reference/commands.md
      - reference/status.md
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
      - contributing/docker-workarounds.md
      - contributing/races.md
      - contributing/release.md
