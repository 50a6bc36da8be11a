name: aftermath check
description: Runs fault-injection scenarios, compares them with a baseline, and posts the summary.

inputs:
  scenarios:
    description: Scenario files or glob patterns, one per line.
    required: true
  baseline:
    description: The baseline file, as `aftermath check --bless` writes it.
    required: true
  arguments:
    description: More options for `aftermath check`, split at white space, such as `--seeds 0..4 --all`.
    default: ""
  out:
    description: The folder for the report, with report.html and junit.xml.
    default: aftermath-out
  program:
    description: >
      The path or name of an existing program. By default, aftermath is built from the action's own
      checkout, which needs Rust 1.88 or later.
    default: ""

outputs:
  exit-code:
    description: The exit code of `aftermath check`. The step fails unless it is 0.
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
        INPUT_ARGUMENTS: ${{ inputs.arguments }}
        INPUT_OUT: ${{ inputs.out }}
        INPUT_PROGRAM: ${{ inputs.program }}
