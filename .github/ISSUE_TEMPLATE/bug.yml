name: Bug report
description: Holdfast did something wrong, or did not do what it should.
labels: [bug]
body:
  - type: markdown
    attributes:
      value: Do not report a vulnerability here. SECURITY.md says how to report it privately.
  - type: textarea
    id: behavior
    attributes:
      label: What happened, and what did you expect?
      description: Include the commands, their output, and the time of the event.
    validations:
      required: true
  - type: textarea
    id: bundle
    attributes:
      label: Support bundle
      description: >-
        Run `hcs incidents bundle --to /tmp/holdfast.tar.gz` on a node and attach the file. It replaces passwords,
        but it contains node names, addresses and your configuration, so review it first. If you cannot share it,
        paste the output of `hcs status` and `hcs explain`.
  - type: input
    id: version
    attributes:
      label: Version
      description: The output of `hcs --version`, and the commit that you built.
    validations:
      required: true
  - type: input
    id: platform
    attributes:
      label: Platform
      description: Distribution, number of nodes, and kind of fence device.
