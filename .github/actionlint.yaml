# Labels of GitHub's runners that are newer than our version of actionlint.
self-hosted-runner:
  labels: [ubuntu-26.04-arm]
