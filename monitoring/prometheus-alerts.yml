# SPDX-License-Identifier: BSD-2-Clause
# Alerts for Prometheus about dht servers. Name this file under rule_files: in prometheus.yml.
# critical: a server is away, or records are lost or refused unless somebody acts. warning: look at
# it today.
groups:
  - name: dht
    rules:
      # Servers that have answered within the last day, whatever the job is called. The alert itself
      # remembers a server that is away for longer.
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
            Does the machine run, and dhtd on it? There, 'systemctl status dht' says why it has
            ended. If it runs, look at metrics.listen and the firewall. If you have removed the
            server for good, remove it from prometheus.yml, too.

      # The job is known to be dht's by its other servers.
      - alert: DhtServerNeverScraped
        expr: >-
          up == 0 and on (job) last_over_time(dhtd_build_info[1d])
          unless on (job, instance) (last_over_time(dhtd_build_info[1d])
          or last_over_time(ALERTS{alertname="DhtServerUnreachable"}[1d]))
        for: 15m
        labels:
          severity: warning
        annotations:
          summary: 'Prometheus has never had metrics of the dht server {{ $labels.instance }}.'
          description: >-
            No other alert watches it. Prometheus shows the error under Status, Targets. Look at
            metrics.listen on the server, and at the firewall.

      # systemd starts dhtd again so soon that it is never away, or degraded, for long enough.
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
            'journalctl -u dht' there says why it ends: a crash, the watchdog, or the kernel for
            lack of memory. If you have restarted it yourself, this ends within the hour.

      - alert: DhtServerDead
        expr: max by (job) (dhtd_members{state="dead"}) > 0
        for: 2m
        labels:
          severity: warning
        annotations:
          summary: 'Dead servers in the dht cluster {{ $labels.job }}: {{ $value }}.'
          description: >-
            Run 'dhtctl peers' on another server to see which. Start it again. If it never comes
            back, 'dhtctl drop-peer ADDRESS' makes the others forget it.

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
            servers to the cluster. 'dhtctl reload' applies the settings.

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
            At the limit it refuses new records. Raise records.max_memory or records.max_records, or
            add servers to the cluster.

      - alert: DhtNotWritten
        expr: dhtd_storage_failing == 1
        for: 5m
        labels:
          severity: critical
        annotations:
          summary: 'The dht server {{ $labels.instance }} cannot write its records to the disk.'
          description: >-
            A restart would lose what has changed since. 'dhtctl status' names the fault. Once the
            disk works, dhtd writes everything by itself.

      # Requests of rightful clients. Anybody can send nonsense, so that does not count.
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
            'dhtctl stats' counts them by reason, and dht-metrics(7) explains each. rateLimited:
            look at clients.rate; authFailed: a client has another key, or its clock is wrong.

      - alert: DhtSlow
        expr: >-
          histogram_quantile(0.99, sum by (job, instance, le)
          (rate(dhtd_request_duration_seconds_bucket[5m]))) > 0.5
        for: 15m
        labels:
          severity: warning
        annotations:
          summary: >-
            One in 100 requests to the dht server {{ $labels.instance }} takes longer than
            {{ $value | humanizeDuration }}.
          description: >-
            Other servers or the disk answer late. Look at the round trips in 'dhtctl peers', and at
            the load of the machines. With storage.mode "sync" each change waits for the disk.
