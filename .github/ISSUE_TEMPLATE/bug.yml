name: Bug report
description: Holdfast did something wrong, or did not do what it promises.
labels: [bug]
body:
  - type: markdown
    attributes:
      value: Never paste the token, a password or an alert URL. Report a vulnerability privately, on the Security tab.
  - type: textarea
    id: story
    attributes:
      label: What happened, and what did you expect?
      description: Say when it happened, and how to see it again if you know.
    validations:
      required: true
  - type: textarea
    id: hosts
    attributes:
      label: Your hosts
      description: "`holdfast version`, package or container, distribution, processor, Docker's version, and how many managers and workers."
    validations:
      required: true
  - type: textarea
    id: status
    attributes:
      label: What Holdfast says
      description: The output of `holdfast status`, `holdfast history` and `sudo holdfast doctor`.
      render: text
  - type: textarea
    id: log
    attributes:
      label: Log and configuration
      description: "`journalctl -u holdfast` or `docker logs holdfast` around that time, and `/etc/holdfast/holdfast.conf` without secrets."
      render: text
