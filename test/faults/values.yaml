checks:
  smoke: {enabled: true, interval: 60s, deadline: 30s, patience: 10s}
  docker: {canary: {mode: always, interval: 10s}}
ignore:
  - {check: clock, subject: kernel, reason: the machines of this test have no time service}
  - {check: disk, subject: /, reason: "the machines of this test share the disk of the host, which may be full or busy"}
