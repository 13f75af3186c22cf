# SPDX-License-Identifier: BSD-2-Clause
# Alerts for Prometheus about dht. List this file under rule_files: in prometheus.yml.
# critical: a server is down, or records are lost or refused unless somebody acts. warning: look at
# it today.
groups:
  - name: dht
    rules:
      # Matches servers that were scraped within the last day, whatever their job is called. The
      # ALERTS term keeps the alert firing for a server that is down for longer.
      - alert: DhtServerUnreachable
        expr: >-
          up == 0 and on (job, instance) (last_over_time(dhtd_build_info[1d])
          or last_over_time(ALERTS{alertname="DhtServerUnreachable"}[1d]))
        for: 2m
        labels:
          severity: critical
        annotations:
          summary: 'The dht server {{ $labels.instance }} does not answer Prometheus.'
          description: >-
            Check that the machine and dhtd are running: 'systemctl status dht' there shows why dhtd
            exited. If it is running, check metrics.listen and the firewall. If you have removed the
            server for good, remove it from prometheus.yml, too.

      # A target counts as a dht server if other targets of its job export dhtd's metrics, and
      # DhtShareUnreachable does not cover it.
      - alert: DhtServerNeverScraped
        expr: >-
          up == 0 and on (job) last_over_time(dhtd_build_info[1d])
          unless on (job, instance) (last_over_time(dhtd_build_info[1d])
          or last_over_time(ALERTS{alertname=~"Dht(Server|Share)Unreachable"}[1d]))
        for: 15m
        labels:
          severity: warning
        annotations:
          summary: 'Prometheus has never scraped {{ $labels.instance }}, probably a dht server.'
          description: >-
            No other alert covers this target. Prometheus shows the error under Status, Targets.
            Check the firewall, and metrics.listen there, or share.metrics if it is a dht share.

      # A crash loop: systemd restarts dhtd so quickly that the other alerts never fire.
      - alert: DhtRestarting
        expr: >-
          changes(process_start_time_seconds[1h]) > 3
          and on (job, instance) last_over_time(dhtd_build_info[1h])
        for: 1m
        labels:
          severity: critical
        annotations:
          summary: >-
            The dht server {{ $labels.instance }} has started {{ $value }} times in an hour.
          description: >-
            'journalctl -u dht' there shows why it exits: a crash, the watchdog, or the OOM killer.
            If you have restarted it yourself, this alert clears within an hour.

      - alert: DhtServerDead
        expr: max by (job) (dhtd_members{state="dead"}) > 0
        for: 2m
        labels:
          severity: warning
        annotations:
          summary: 'Dead servers in the dht cluster {{ $labels.job }}: {{ $value }}.'
          description: >-
            Run 'dhtctl peers' on another server to see which, and start it again. If it is gone for
            good, 'dhtctl drop-peer ADDRESS' makes the others forget it.

      - alert: DhtDegraded
        expr: dhtd_healthy == 0
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: 'The dht server {{ $labels.instance }} is degraded.'
          description: "Run 'dhtctl status' there: it gives the reasons, and what to do."

      - alert: DhtRecordsRefused
        expr: increase(dhtd_records_refused_total[5m]) > 0
        for: 5m
        labels:
          severity: critical
        annotations:
          summary: 'The dht server {{ $labels.instance }} is full: it refuses records.'
          description: >-
            Raise records.max_memory, records.max_records or records.max_providers_per_hash, or add
            servers to the cluster. 'dhtctl reload' applies the settings. If 'dhtctl status' says
            that memory is short, raise the process's limit, or add memory.

      - alert: DhtNearLimit
        expr: >-
          dhtd_table_memory_bytes / dhtd_table_memory_limit_bytes > 0.9
          or dhtd_records / dhtd_records_limit > 0.9
        for: 15m
        labels:
          severity: warning
        annotations:
          summary: >-
            The dht server {{ $labels.instance }} has reached {{ $value | humanizePercentage }} of
            its limit of records or memory.
          description: >-
            At the limit the server refuses new records. Raise records.max_memory or
            records.max_records, or add servers to the cluster.

      - alert: DhtNotWritten
        expr: dhtd_storage_failing == 1
        for: 5m
        labels:
          severity: critical
        annotations:
          summary: 'The dht server {{ $labels.instance }} cannot write its records to the disk.'
          description: >-
            A restart would lose the unwritten changes. 'dhtctl status' shows the error. Once the
            disk works again, dhtd writes them automatically.

      # Counts only well-formed requests, because anybody can send malformed datagrams.
      - alert: DhtRequestsRefused
        expr: >-
          sum by (job, instance) (rate(dhtd_dropped_requests_total{
          reason=~"rateLimited|authNeeded|authFailed|policy|full|busy"}[5m]))
          > 0.05 * sum by (job, instance) (rate(dhtd_requests_total[5m])) > 0.1
        for: 15m
        labels:
          severity: warning
        annotations:
          summary: 'The dht server {{ $labels.instance }} refuses more than 5% of the requests.'
          description: >-
            'dhtctl stats' counts them by reason, and dht-metrics(7) explains each. For rateLimited,
            check clients.rate. authFailed means that a client has a wrong key or a wrong clock.

      - alert: DhtSlow
        expr: >-
          histogram_quantile(0.99, sum by (job, instance, le)
          (rate(dhtd_request_duration_seconds_bucket[5m]))) > 0.5
        for: 15m
        labels:
          severity: warning
        annotations:
          summary: >-
            The p99 latency of the dht server {{ $labels.instance }} is
            {{ $value | humanizeDuration }}.
          description: >-
            Other servers or the disk are slow. Check the round-trip times in 'dhtctl peers', and
            the load of the machines. With storage.mode "sync" each change waits for the disk.

      # The rest need share.metrics. A target counts as a dht share if it has exported those metrics
      # within the last day, or if it has their usual port and is in a job of dht. The ALERTS term
      # keeps the alert firing for a machine that is down for longer.
      - alert: DhtShareUnreachable
        expr: >-
          up == 0 and on (job, instance) (last_over_time(dht_share_files[1d])
          or last_over_time(ALERTS{alertname="DhtShareUnreachable"}[1d])
          or up{instance=~".+:8481"} and on (job)
          (last_over_time(dht_share_files[1d]) or last_over_time(dhtd_build_info[1d])))
          unless on (job, instance) last_over_time(dhtd_build_info[1d])
        for: 15m
        labels:
          severity: warning
        annotations:
          summary: 'dht share on {{ $labels.instance }} does not answer Prometheus.'
          description: >-
            The machine may miss releases. Check that it is up, and run 'systemctl status dht-share'
            there. If that is running, check share.metrics and the firewall. If the machine is gone
            for good, as after scaling in, remove it from the targets of Prometheus.

      - alert: DhtShareWaitingForAddress
        expr: dht_share_waiting_for_address == 1
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: 'dht share on {{ $labels.instance }} has no address for the other machines.'
          description: >-
            The machine shares no files, and may get no releases. Compare 'ip address' there with
            share.to and share.listen. Then start the missing network, or correct the setting and
            reload dht-share.

      # A switch-over to a key sets this one off if it stalls.
      - alert: DhtShareUnencrypted
        expr: >-
          (dht_share_encryption{mode="off"} == 1
          and on (job) dht_share_encryption{mode!="off"} == 1)
          or (dht_share_encryption{mode=~"accept|use"} == 1
          and on (job) dht_share_encryption{mode="require"} == 1)
        for: 15m
        labels:
          severity: warning
        annotations:
          summary: '{{ $labels.instance }} shares files without encryption, unlike other machines.'
          description: >-
            Its mode is "{{ $labels.mode }}". If that is "off", it has no share key: let it join
            again with a new token. Otherwise remove share.encryption there, and reload dht-share.

      - alert: DhtShareNotAnnounced
        expr: >-
          dht_share_hashes - dht_share_announced_hashes > 0
          unless on (job, instance) dht_share_waiting_for_address == 1
        for: 15m
        labels:
          severity: warning
        annotations:
          summary: '{{ $value }} files of {{ $labels.instance }} are not announced.'
          description: >-
            Other machines cannot find them. 'journalctl -u dht-share' there says why, for example
            that the servers do not answer, or refuse them.

      # The second term finds a follower that has not even heard of the newest release. While a
      # release goes out in batches, followers are meant to wait. Those with --once are left out.
      - alert: DhtFollowerBehind
        expr: >-
          (dht_share_follower_complete == 0 or dht_share_follower_complete
          and dht_share_channel_newest
          < on (job, channel) group_left max by (job, channel) (dht_share_channel_newest))
          unless dht_share_follower_expected == 0
          unless on (job, channel) max by (job, channel) (dht_share_channel_trial)
          > max by (job, channel) (dht_share_channel_newest)
        for: 30m
        labels:
          severity: warning
        annotations:
          summary: '{{ $labels.instance }} does not have the newest release of its channel.'
          description: >-
            'dht progress {{ $labels.channel }}' says why. If a download and its hook normally
            take more than 30 minutes, raise the time in this rule.

      - alert: DhtFollowerFailing
        expr: dht_share_follower_failing == 1
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: 'The download or the hook of a release fails on {{ $labels.instance }}.'
          description: >-
            'dht progress {{ $labels.channel }}' shows the error. The follower tries again by
            itself, unless the release has failed in its turn. If the release is bad,
            'dht publish --rollback --to N' leads back, and with --batch a few machines at a time.

      - alert: DhtFollowerNotRunning
        expr: dht_share_follower_running == 0 and dht_share_follower_expected == 1
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: '{{ $labels.instance }} is set to follow a channel, but its follower has ended.'
          description: >-
            The machine gets no releases, and 'dht publish --wait' fails. 'journalctl -u
            "dht-follow@*"' there says why. If the machine is no longer to follow, run
            'dht follow {{ $labels.channel }} --remove' on it.

      # A machine that was off may still take a finished release for open, so it is compared with
      # the newest release of all machines. A long rollout is not stuck while machines switch, and
      # a release that is only downloaded may wait for as long as it likes.
      - alert: DhtBatchesStuck
        expr: >-
          max by (job, channel) (dht_share_channel_trial)
          > max by (job, channel) (dht_share_channel_newest)
          and max by (job, channel) (dht_share_follower_current)
          > max by (job, channel) (dht_share_channel_newest)
          unless on (job, channel) changes(dht_share_follower_current[5m]) > 0
        for: 30m
        labels:
          severity: warning
        annotations:
          summary: 'Release {{ $value }} goes out in batches, and no machine switches any more.'
          description: >-
            The fleet is partly switched, because the release is held with --stop-after, or its
            'dht publish --batch' was interrupted. 'dht progress {{ $labels.channel }}' prints the
            commands that go on, and that roll back.
