# SPDX-License-Identifier: BSD-2-Clause
# Waits until the cluster can do without this server.

# A server whose restart is overdue, for example after an interrupted run, is degraded until that
# restart. So that reason alone does not count, whether it arises before or during the wait.
- name: Wait until this server may go down
  ansible.builtin.shell:
    cmd: |
      only_needs_restart() {
        dhtctl -o json status | python3 -c 'if True:
          import json, sys
          status = json.load(sys.stdin)
          reasons = {reason.partition(":")[0] for reason in status["reasons"]}
          is_whole = status["settled"] and status["members"] == status["known"]
          sys.exit(not (is_whole and reasons == {"settings on disk wait for a restart"}))'
      }
      only_needs_restart || dhtctl wait --healthy --timeout {{ dht_wait }} || only_needs_restart
  when: "'dht_running' in group_names"
  changed_when: false
  tags: wait
