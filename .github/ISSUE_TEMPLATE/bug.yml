name: Bug report
description: Report behavior that is incorrect or that differs from the documentation.
labels: [bug]
body:
  - type: markdown
    attributes:
      value: Remove the cluster token, passwords and alert URLs from everything that you paste. To report a vulnerability, use the Security tab instead of this form.
  - type: textarea
    id: story
    attributes:
      label: What happened, and what did you expect?
      description: Include when it happened and, if you know them, the steps to reproduce it.
    validations:
      required: true
  - type: textarea
    id: hosts
    attributes:
      label: Environment
      description: Include the output of `holdfast version`, whether you use the package or the container, your Linux distribution and CPU architecture, your Docker version, and the number of managers and workers.
    validations:
      required: true
  - type: textarea
    id: status
    attributes:
      label: Status and diagnostics
      description: Paste the output of `holdfast status`, `holdfast history` and `sudo holdfast doctor`.
      render: text
  - type: textarea
    id: log
    attributes:
      label: Logs and configuration
      description: Paste the output of `journalctl -u holdfast` or `docker logs holdfast` from around the time of the problem, and the contents of `/etc/holdfast/holdfast.conf` without secrets.
      render: text
