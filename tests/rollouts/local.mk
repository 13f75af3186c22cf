# SPDX-License-Identifier: BSD-2-Clause
# Rollouts under random faults: ./check rollouts.
EXTRA_DIST += \
	tests/rollouts/bed.py \
	tests/rollouts/faults.py \
	tests/rollouts/oracle.py \
	tests/rollouts/pipeline.py \
	tests/rollouts/plan.py \
	tests/rollouts/planted.py \
	tests/rollouts/roles.py \
	tests/rollouts/rollout.py \
	tests/rollouts/run.py \
	tests/rollouts/verdicts.py
