name: aftermath check
description: >
  Runs fault-injection scenarios and compares them with a baseline, sweeps one scenario, or merges
  the shards of a campaign, and posts the summary.

inputs:
  scenarios:
    description: Scenario files or glob patterns, one per line. Required without `sweep` or `records`.
    default: ""
  baseline:
    description: >
      The baseline file, as `--bless` writes it. Required with `scenarios`. With `sweep`, it has the
      known findings.
    default: ""
  fail-on:
    description: What fails the check, `change` (the default), `regression` or `budget`.
    default: ""
  tolerances:
    description: Tolerances of the check, split at white space, such as `5% downtime=20ms`.
    default: ""
  sweep:
    description: >
      One scenario file. The action then runs `aftermath sweep` instead of a check. An application or
      a cluster needs user namespaces, which an earlier step must allow on Ubuntu's runners.
    default: ""
  records:
    description: >
      Folders, record files or glob patterns of the shards of a campaign, one per line. The action
      then runs `aftermath report --strict` instead of a check.
    default: ""
  arguments:
    description: More options for the command, split at white space, such as `--seeds 0..4 --all`.
    default: ""
  out:
    description: The folder for the report, with report.html and junit.xml.
    default: aftermath-out
  program:
    description: >
      The path or name of an existing program. By default, aftermath is built from the action's own
      checkout, which needs Rust 1.100 or later.
    default: ""

outputs:
  exit-code:
    description: The exit code of the command. The step fails unless it is 0.
    value: ${{ steps.check.outputs.exit-code }}

runs:
  using: composite
  steps:
    - id: check
      shell: bash
      run: bash "$GITHUB_ACTION_PATH/check.sh"
      env:
        INPUT_SCENARIOS: ${{ inputs.scenarios }}
        INPUT_BASELINE: ${{ inputs.baseline }}
        INPUT_FAIL_ON: ${{ inputs.fail-on }}
        INPUT_TOLERANCES: ${{ inputs.tolerances }}
        INPUT_SWEEP: ${{ inputs.sweep }}
        INPUT_RECORDS: ${{ inputs.records }}
        INPUT_ARGUMENTS: ${{ inputs.arguments }}
        INPUT_OUT: ${{ inputs.out }}
        INPUT_PROGRAM: ${{ inputs.program }}
