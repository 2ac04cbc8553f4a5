# Alerts on the root causes that Grapevine finds, and on Grapevine itself.
#
# Expressions aggregate the labels of scrape targets away and keep the label cluster. They work
# when one node is scraped for the whole cluster (/metrics), when every node is scraped for itself
# (/metrics/local), and when both are. Without honor_labels in the scrape job, Prometheus renames the
# label node to exported_node if the target has a label node of its own: label_replace undoes that.
groups:
  - name: grapevine
    rules:
      # One living agent of each cluster. Alerts link to its runbooks.
      - record: grapevine:web_info:any
        expr: |-
          topk by (cluster) (1, max by (cluster, url) (
            grapevine_web_info unless on (cluster, node, exported_node) grapevine_node_up == 0
          ))

      - alert: GrapevineCause
        expr: |-
          max by (cluster, cause, check, subject, node, summary) (
            label_replace(grapevine_cause{status="critical"}, "node", "$1", "exported_node", "(.+)")
          ) == 1
            unless on (cluster, cause, node)
          label_replace(grapevine_cause_silenced, "node", "$1", "exported_node", "(.+)")
        for: 30s
        keep_firing_for: 2m # while the agent that is scraped restarts
        labels:
          severity: critical
        annotations: &cause
          summary: '{{ $labels.summary }}{{ with $labels.node }} on {{ . }}{{ end }}.'
          description: >-
            Run `grapevine status`, or `curl http://localhost:9797`, on any node. It shows what to do, and what
            else is wrong because of this.
          runbook_url: >-
            {{ with printf "grapevine:web_info:any{cluster=%q}" $labels.cluster | query }}{{ first . | label "url" }}
            {{- else }}http://localhost:9797{{ end }}/runbooks/{{ reReplaceAll " .*" "" $labels.cause }}

      - alert: GrapevineCause
        expr: |-
          max by (cluster, cause, check, subject, node, summary) (
            label_replace(grapevine_cause{status="warning"}, "node", "$1", "exported_node", "(.+)")
          ) == 1
            unless on (cluster, cause, node)
          label_replace(grapevine_cause_silenced, "node", "$1", "exported_node", "(.+)")
        for: 5m
        keep_firing_for: 2m
        labels:
          severity: warning
        annotations: *cause

      # Results that are no cause and follow from none, such as warnings that have no effects yet.
      # The status becomes the severity.
      - alert: GrapevineCheckFailing
        expr: |-
          max by (cluster, check, severity) (
            label_replace(
              grapevine_unexplained{status=~"critical|warning"} unless on (cluster, check, status) grapevine_unexplained_silenced,
              "severity", "$1", "status", "(.+)"
            )
          ) > 0
        for: 15m
        annotations:
          summary: The check {{ $labels.check }} reports a problem.
          description: >-
            Results of this check that are not OK: {{ $value }}. No root cause is known. Run
            `grapevine status` on any node to see them.
          runbook_url: >-
            {{ with printf "grapevine:web_info:any{cluster=%q}" $labels.cluster | query }}{{ first . | label "url" }}
            {{- else }}http://localhost:9797{{ end }}/runbooks/{{ $labels.check }}

      - alert: GrapevineCheckNotRunning
        expr: |-
          min by (cluster, node, check) (
            label_replace(grapevine_check_status, "node", "$1", "exported_node", "(.+)")
          ) == 3
            unless on (cluster, node)
          label_replace(grapevine_node_maintenance, "node", "$1", "exported_node", "(.+)") == 1
            unless on (cluster, node, check)
          label_replace(grapevine_unknown_silenced, "node", "$1", "exported_node", "(.+)")
        for: 1h
        labels:
          severity: warning
        annotations:
          summary: The check {{ $labels.check }} does not run on {{ $labels.node }}.
          description: >-
            All results of the check {{ $labels.check }} on node {{ $labels.node }} have been unknown
            for an hour: it does not run, or cannot access what it checks.
          runbook_url: >-
            {{ with printf "grapevine:web_info:any{cluster=%q}" $labels.cluster | query }}{{ first . | label "url" }}
            {{- else }}http://localhost:9797{{ end }}/runbooks/GrapevineCheckNotRunning

      # The dead man's switch.
      - alert: GrapevineWatchdog
        expr: count by (cluster) (grapevine_check_status)
        labels:
          severity: none
        annotations:
          summary: Prometheus receives results and evaluates rules.
          description: >-
            This alert always fires. Route it to a service outside of the cluster that notifies you
            when it stops.
          runbook_url: >-
            {{ with printf "grapevine:web_info:any{cluster=%q}" $labels.cluster | query }}{{ first . | label "url" }}
            {{- else }}http://localhost:9797{{ end }}/runbooks/GrapevineWatchdog

      # A cluster that had results within the last day has none, or no cluster has any.
      - alert: GrapevineAbsent
        expr: |-
          max by (cluster) (last_over_time(ALERTS{alertname="GrapevineWatchdog"}[1d]))
            unless on (cluster)
          grapevine_check_status
            or on ()
          absent(grapevine_check_status)
        for: 5m
        labels:
          severity: critical
        annotations:
          summary: Prometheus receives no results from Grapevine.
          description: >-
            Prometheus has no results of any node{{ with $labels.cluster }} of the cluster
            {{ . }}{{ end }}. No other alert of Grapevine can fire.
          runbook_url: >-
            {{ with printf "last_over_time(grapevine:web_info:any{cluster=%q}[1d])" $labels.cluster | query }}{{ first . | label "url" }}
            {{- else }}http://localhost:9797{{ end }}/runbooks/GrapevineAbsent

      # A node that is known to be silent has an alert of its own.
      - alert: GrapevineAgentsMissing
        expr: |-
          max by (cluster) (grapevine_mesh_partition_members_known)
            - count by (cluster) (count by (cluster, node, exported_node) (grapevine_mesh_partition_members_known))
            > 0
            unless on (cluster)
          (grapevine_cause{check="silent"} or grapevine_unexplained{check="silent"})
        for: 15m
        labels:
          severity: warning
        annotations:
          summary: Prometheus does not receive the metrics of all agents.
          description: >-
            Agents missing: {{ $value }}. They do not run, are on the other side of a network
            partition, or are not scraped. What only they see raises no alert.
          runbook_url: >-
            {{ with printf "grapevine:web_info:any{cluster=%q}" $labels.cluster | query }}{{ first . | label "url" }}
            {{- else }}http://localhost:9797{{ end }}/runbooks/GrapevineAgentsMissing

      - alert: GrapevineAgentStarved
        expr: |-
          max by (cluster, node) (
            label_replace(avg_over_time(grapevine_check_start_delay_seconds[15m]), "node", "$1", "exported_node", "(.+)")
          ) > 5
        for: 15m
        labels:
          severity: warning
        annotations:
          summary: The agent on {{ $labels.node }} does not get enough CPU time.
          description: >-
            On node {{ $labels.node }} checks start {{ $value | humanizeDuration }} late on average.
            Latencies that they measure are too high.
          runbook_url: >-
            {{ with printf "grapevine:web_info:any{cluster=%q}" $labels.cluster | query }}{{ first . | label "url" }}
            {{- else }}http://localhost:9797{{ end }}/runbooks/GrapevineAgentStarved

      - alert: GrapevineConfigReloadFailed
        expr: |-
          max by (cluster, node) (
            label_replace(grapevine_config_last_reload_successful, "node", "$1", "exported_node", "(.+)")
          ) == 0
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: The agent on {{ $labels.node }} has rejected its configuration file.
          description: >-
            The agent on node {{ $labels.node }} still uses the previous configuration. Its log names
            the line and the reason.
          runbook_url: >-
            {{ with printf "grapevine:web_info:any{cluster=%q}" $labels.cluster | query }}{{ first . | label "url" }}
            {{- else }}http://localhost:9797{{ end }}/runbooks/GrapevineConfigReloadFailed

      - alert: GrapevineMeshCertificateExpiring
        expr: |-
          max by (cluster, node) (
            label_replace(grapevine_mesh_certificate_expiry_timestamp_seconds, "node", "$1", "exported_node", "(.+)")
          ) - time() < 7 * 86400
        for: 1h
        labels:
          severity: warning
        annotations:
          summary: The mesh certificate of {{ $labels.node }} expires soon.
          description: >-
            The certificate that node {{ $labels.node }} uses in the mesh, or its CA, expires in
            {{ $value | humanizeDuration }}. After that the other nodes reject the agent.
          runbook_url: >-
            {{ with printf "grapevine:web_info:any{cluster=%q}" $labels.cluster | query }}{{ first . | label "url" }}
            {{- else }}http://localhost:9797{{ end }}/runbooks/GrapevineMeshCertificateExpiring

      # Two are normal for a pair of Prometheus servers.
      - alert: GrapevineScrapedOnManyNodes
        expr: count by (cluster) (max by (cluster, node) (grapevine_web_cluster_scraped) == 1) > 2
        for: 30m
        labels:
          severity: warning
        annotations:
          summary: The metrics of the whole cluster are scraped from {{ $value }} nodes.
          description: >-
            Every series is stored {{ $value }} times. Scrape /metrics of one node, or /metrics/local
            of every node.
          runbook_url: >-
            {{ with printf "grapevine:web_info:any{cluster=%q}" $labels.cluster | query }}{{ first . | label "url" }}
            {{- else }}http://localhost:9797{{ end }}/runbooks/GrapevineScrapedOnManyNodes

      - alert: GrapevineNodeLabelRenamed
        expr: count by (cluster, job) (grapevine_check_status{exported_node!=""}) > 0
        for: 15m
        labels:
          severity: warning
        annotations:
          summary: The label node of Grapevine's metrics is wrong.
          description: >-
            The targets of the scrape job {{ $labels.job }} have their own label node. Set
            honor_labels to true in that job: until then, dashboards show the wrong nodes.
          runbook_url: >-
            {{ with printf "grapevine:web_info:any{cluster=%q}" $labels.cluster | query }}{{ first . | label "url" }}
            {{- else }}http://localhost:9797{{ end }}/runbooks/GrapevineNodeLabelRenamed
