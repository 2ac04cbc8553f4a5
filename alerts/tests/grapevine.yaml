# Each cluster below has one fault, from minute 10 to minute 80. All are well before and after.
rule_files: [../rules/grapevine.yaml]
evaluation_interval: 30s
tests:
  - name: Each alert fires once, and only while something is wrong
    interval: 1m
    input_series:
      - {series: 'grapevine_check_status{cluster="well", node="n1", check="disk", subject="/"}', values: '0x110'}

      # Every node is scraped for itself, and one for all.
      - {series: 'grapevine_cause{cluster="slow-disk", cause="etcd-disk /", node="n1", status="critical", instance="n1"}', values: '_x10 1x70 stale'}
      - {series: 'grapevine_cause{cluster="slow-disk", cause="etcd-disk /", node="n1", status="critical", instance="n2"}', values: '_x10 1x70 stale'}
      - {series: 'grapevine_cause{cluster="slow-disk", cause="etcd-disk /", node="n1", status="critical", job="all"}', values: '_x10 1x70 stale'}
      - {series: 'grapevine_check_status{cluster="slow-disk", node="n1", check="disk", subject="/"}', values: '0x9 2x70 0x30'}
      - {series: 'grapevine_check_status{cluster="slow-disk", node="n2", check="dns", subject="run"}', values: '0x9 1x70 0x30'}

      - {series: 'grapevine_unexplained{cluster="agent-ends", check="silent", status="warning"}', values: '_x10 1x70 stale'}
      - {series: 'grapevine_mesh_partition_members_known{cluster="agent-ends", node="n1"}', values: '2x110'}
      - {series: 'grapevine_mesh_partition_members_known{cluster="agent-ends", node="n2"}', values: '2x9 stale _x70 2x30'}

      - {series: 'grapevine_unexplained{cluster="smoke-fails", check="smoke", status="critical"}', values: '_x10 1x70 stale'}
      - {series: 'grapevine_unexplained{cluster="certificate-expires", check="certificates", status="warning"}', values: '_x10 1x70 stale'}

      - {series: 'grapevine_check_status{cluster="check-hangs", node="n1", check="disk", subject="/"}', values: '0x9 3x70 0x30'}
      - {series: 'grapevine_check_status{cluster="check-hangs", node="n2", check="disk", subject="/"}', values: '0x110'}
      - {series: 'grapevine_check_status{cluster="check-hangs", node="n2", check="disk", subject="/data"}', values: '0x9 3x70 0x30'}
      - {series: 'grapevine_check_status{cluster="node-cordoned", node="n1", check="cri", subject="run"}', values: '0x9 3x70 0x30'}
      - {series: 'grapevine_node_maintenance{cluster="node-cordoned", node="n1", reason="cordoned"}', values: '0x9 1x70 0x30'}

      - {series: 'grapevine_check_status{cluster="nobody-answers", node="n1", check="disk", subject="/"}', values: '0x9 stale _x70 0x30'}

      # Of a partition Prometheus sees one side, or both.
      - {series: 'grapevine_mesh_partition_members_known{cluster="one-side", node="n1", instance="n1"}', values: '2x110'}
      - {series: 'grapevine_mesh_partition_members_known{cluster="one-side", node="n1", job="all"}', values: '2x110'}
      - {series: 'grapevine_mesh_partition_members_known{cluster="one-side", node="n2", job="all"}', values: '2x9 stale _x70 2x30'}
      - {series: 'grapevine_mesh_partition_members_known{cluster="both-sides", node="n1"}', values: '2x110'}
      - {series: 'grapevine_mesh_partition_members_known{cluster="both-sides", node="n2"}', values: '2x110'}

      - {series: 'grapevine_check_start_delay_seconds{cluster="busy-node", node="n1", check="disk"}', values: '0x9 20x70 0x30'}
      - {series: 'grapevine_config_last_reload_successful{cluster="typing-error", node="n1"}', values: '1x9 0x70 1x30'}
      - {series: 'grapevine_mesh_certificate_expiry_timestamp_seconds{cluster="old-certificate", node="n1"}', values: '864000x9 432000x70 864000x30'}
      - {series: 'grapevine_web_cluster_scraped{cluster="many-targets", node="n1"}', values: '1x110'}
      - {series: 'grapevine_web_cluster_scraped{cluster="many-targets", node="n2"}', values: '1x110'}
      - {series: 'grapevine_web_cluster_scraped{cluster="many-targets", node="n3"}', values: '0x9 1x70 0x30'}
    promql_expr_test:
      - {eval_time: 9m, expr: &firing 'count by (cluster, alertname, severity) (ALERTS{alertstate="firing", severity!="none"})'}
      - eval_time: 11m
        expr: *firing
        exp_samples:
          - {labels: '{cluster="slow-disk", alertname="GrapevineCause", severity="critical"}', value: 1}
      - eval_time: 80m
        expr: *firing
        exp_samples:
          - {labels: '{cluster="slow-disk", alertname="GrapevineCause", severity="critical"}', value: 1}
          - {labels: '{cluster="agent-ends", alertname="GrapevineCheckFailing", severity="warning"}', value: 1}
          - {labels: '{cluster="smoke-fails", alertname="GrapevineCheckFailing", severity="critical"}', value: 1}
          - {labels: '{cluster="certificate-expires", alertname="GrapevineCheckFailing", severity="warning"}', value: 1}
          - {labels: '{cluster="check-hangs", alertname="GrapevineCheckNotRunning", severity="warning"}', value: 1}
          - {labels: '{cluster="nobody-answers", alertname="GrapevineAbsent", severity="critical"}', value: 1}
          - {labels: '{cluster="one-side", alertname="GrapevineAgentsMissing", severity="warning"}', value: 1}
          - {labels: '{cluster="busy-node", alertname="GrapevineAgentStarved", severity="warning"}', value: 1}
          - {labels: '{cluster="typing-error", alertname="GrapevineConfigReloadFailed", severity="warning"}', value: 1}
          - {labels: '{cluster="old-certificate", alertname="GrapevineMeshCertificateExpiring", severity="warning"}', value: 1}
          - {labels: '{cluster="many-targets", alertname="GrapevineScrapedOnManyNodes", severity="warning"}', value: 1}
      - {eval_time: 105m, expr: *firing}
      - eval_time: 105m
        expr: count(ALERTS{alertname="GrapevineWatchdog", cluster="well"})
        exp_samples: [{value: 1}]

  - name: A silence stops the alert for its cause and node, until it ends
    interval: 1m
    input_series:
      - {series: 'grapevine_cause{cluster="a", cause="cri", node="n1", status="critical"}', values: '1x150'}
      - {series: 'grapevine_cause{cluster="a", cause="cri", node="n2", status="critical"}', values: '1x150'}
      - {series: 'grapevine_cause{cluster="b", cause="cri", node="n1", status="critical"}', values: '1x150'}
      - {series: 'grapevine_cause_silenced{cluster="a", cause="cri", node="n1"}', values: '1x70 stale'}
      - {series: 'grapevine_cause{cluster="a", cause="dns", status="warning"}', values: '1x150'}
      - {series: 'grapevine_cause_silenced{cluster="a", cause="dns"}', values: '1x70 stale'}
      - {series: 'grapevine_unexplained{cluster="a", check="link", status="warning"}', values: '2x150'}
      - {series: 'grapevine_unexplained_silenced{cluster="a", check="link", status="warning"}', values: '1x70 stale'}
      - {series: 'grapevine_check_status{cluster="a", node="n3", check="disk", subject="/"}', values: '3x150'}
      - {series: 'grapevine_unknown_silenced{cluster="a", node="n3", check="disk"}', values: '1x70 stale'}
    promql_expr_test:
      - eval_time: 70m
        expr: &places 'count by (cluster, alertname, node) (ALERTS{alertstate="firing", severity!="none"})'
        exp_samples:
          - {labels: '{cluster="a", alertname="GrapevineCause", node="n2"}', value: 1}
          - {labels: '{cluster="b", alertname="GrapevineCause", node="n1"}', value: 1}
      - eval_time: 140m
        expr: *places
        exp_samples:
          - {labels: '{cluster="a", alertname="GrapevineCause", node="n1"}', value: 1}
          - {labels: '{cluster="a", alertname="GrapevineCause", node="n2"}', value: 1}
          - {labels: '{cluster="b", alertname="GrapevineCause", node="n1"}', value: 1}
          - {labels: '{cluster="a", alertname="GrapevineCause"}', value: 1}
          - {labels: '{cluster="a", alertname="GrapevineCheckFailing"}', value: 1}
          - {labels: '{cluster="a", alertname="GrapevineCheckNotRunning", node="n3"}', value: 1}

  - name: Without any data only GrapevineAbsent fires
    promql_expr_test:
      - eval_time: 10m
        expr: ALERTS
        exp_samples:
          - {labels: 'ALERTS{alertname="GrapevineAbsent", alertstate="firing", severity="critical"}', value: 1}

  - name: What people read
    interval: 1m
    input_series:
      - series: 'grapevine_cause{cause="etcd-disk /var/lib/etcd", node="n1", status="critical", summary="The disk below etcd is slow or fails: /var/lib/etcd"}'
        values: 1x9
      - series: 'grapevine_cause{cluster="no-address", cause="apiserver", status="critical", summary="The API server is unhealthy"}'
        values: 1x9
      - {series: 'grapevine_web_info{node="n1", url="https://10.0.0.1:9797"}', values: 1x9}
      - {series: 'grapevine_web_info{node="n2", url="https://10.0.0.2:9797"}', values: 1x9}
      - {series: 'grapevine_node_up{node="n1"}', values: 0x9}
    alert_rule_test:
      - eval_time: 5m
        alertname: GrapevineCause
        exp_alerts:
          - exp_labels: {severity: critical, cause: etcd-disk /var/lib/etcd, node: n1, summary: 'The disk below etcd is slow or fails: /var/lib/etcd'}
            exp_annotations:
              summary: 'The disk below etcd is slow or fails: /var/lib/etcd on n1.'
              description: &description Run `grapevine status`, or `curl http://localhost:9797`, on any node. It shows what to do, and what else is wrong because of this.
              runbook_url: https://10.0.0.2:9797/runbooks/etcd-disk
          - exp_labels: {severity: critical, cluster: no-address, cause: apiserver, summary: The API server is unhealthy}
            exp_annotations:
              summary: The API server is unhealthy.
              description: *description
              runbook_url: http://localhost:9797/runbooks/apiserver

  # Without honor_labels, and with a label node of the targets.
  - name: Alerts name the right node if the scrape job renames the label node
    interval: 1m
    input_series:
      - {series: 'grapevine_cause{cause="silent", node="rack-7", exported_node="n3", status="critical", summary="The node is silent"}', values: 1x90}
      - {series: 'grapevine_check_status{job="all", node="rack-7", exported_node="n1", check="disk"}', values: 0x90}
      - {series: 'grapevine_check_status{job="all", node="rack-7", exported_node="n2", check="disk"}', values: 3x90}
      - {series: 'grapevine_node_maintenance{node="rack-7", exported_node="n1", reason="cordoned"}', values: 1x90}
      - {series: 'grapevine_mesh_partition_members_known{node="rack-7", exported_node="n1"}', values: 2x90}
      - {series: 'grapevine_mesh_partition_members_known{node="rack-7", exported_node="n2"}', values: 2x90}
      - {series: 'grapevine_check_start_delay_seconds{node="rack-7", exported_node="n1", check="disk"}', values: 20x90}
      - {series: 'grapevine_config_last_reload_successful{node="rack-7", exported_node="n1"}', values: 0x90}
      - {series: 'grapevine_mesh_certificate_expiry_timestamp_seconds{node="rack-7", exported_node="n1"}', values: 9000x90}
    promql_expr_test:
      - eval_time: 80m
        expr: count by (alertname, node) (ALERTS{alertstate="firing", severity!="none"})
        exp_samples:
          - {labels: '{alertname="GrapevineCause", node="n3"}', value: 1}
          - {labels: '{alertname="GrapevineCheckNotRunning", node="n2"}', value: 1}
          - {labels: '{alertname="GrapevineAgentStarved", node="n1"}', value: 1}
          - {labels: '{alertname="GrapevineConfigReloadFailed", node="n1"}', value: 1}
          - {labels: '{alertname="GrapevineMeshCertificateExpiring", node="n1"}', value: 1}
          - {labels: '{alertname="GrapevineNodeLabelRenamed"}', value: 1}
