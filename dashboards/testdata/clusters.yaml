# For promtool. The test replaces QUERY by that of clusters.json. Each cluster is one case.
evaluation_interval: 1m
tests:
  - interval: 1m
    input_series:
      # One node is scraped for all, and each for itself. The cluster was renamed.
      - {series: 'grapevine_cluster_info{cluster="well", name="old"}', values: '1x5 stale'}
      - {series: 'grapevine_cluster_info{cluster="well", name="paris", job="all"}', values: '1x30'}
      - {series: 'grapevine_cluster_info{cluster="well", name="paris", instance="n1"}', values: '1x30'}
      - {series: 'grapevine_node_info{cluster="well", node="n1", job="all"}', values: '1x30'}
      - {series: 'grapevine_node_info{cluster="well", node="n1", instance="n1"}', values: '1x30'}
      - {series: 'grapevine_node_up{cluster="well", node="n1", instance="n1"}', values: '1x30'}
      - {series: 'grapevine_node_up{cluster="well", node="n1", instance="n2"}', values: '1x30'}
      - {series: 'grapevine_node_up{cluster="well", node="n2", instance="n2"}', values: '1x30'}
      - {series: 'grapevine_mesh_partition_members_known{cluster="well", node="n1"}', values: '2x30'}
      - {series: 'grapevine_mesh_partition_members_known{cluster="well", node="n2"}', values: '2x30'}
      - {series: 'grapevine_check_status{cluster="well", node="n1", check="disk"}', values: '2x5 0x25'}

      # All results are OK, because a dead node has none.
      - {series: 'grapevine_node_info{cluster="dead-nodes", node="n1"}', values: '1x30'}
      - {series: 'grapevine_node_up{cluster="dead-nodes", node="n1"}', values: '1x30'}
      - {series: 'grapevine_node_up{cluster="dead-nodes", node="n2"}', values: '0x30'}
      - {series: 'grapevine_node_up{cluster="dead-nodes", node="n3"}', values: '0x30'}
      - {series: 'grapevine_mesh_partition_members_known{cluster="dead-nodes", node="n1"}', values: '3x30'}
      - {series: 'grapevine_check_status{cluster="dead-nodes", node="n1", check="disk"}', values: '0x30'}
      - {series: 'grapevine_cause{cluster="dead-nodes", cause="silent", node="n2", status="critical", summary="Nodes are down"}', values: '1x30'}
      - {series: 'grapevine_cause{cluster="dead-nodes", cause="silent", node="n3", status="critical", summary="Nodes are down"}', values: '1x30'}
      - {series: 'grapevine_cause{cluster="dead-nodes", cause="dns", status="critical", summary="Fewer effects"}', values: '1x30'}
      - {series: 'grapevine_cause{cluster="dead-nodes", cause="clock", status="warning", summary="Less severe"}', values: '1x30'}
      - {series: 'grapevine_cause_effects{cluster="dead-nodes", cause="silent"}', values: '3x30'}
      - {series: 'grapevine_cause_effects{cluster="dead-nodes", cause="dns"}', values: '2x30'}
      - {series: 'grapevine_cause_effects{cluster="dead-nodes", cause="clock"}', values: '9x30'}

      - {series: 'grapevine_node_info{cluster="no-effects", node="n1"}', values: '1x30'}
      - {series: 'grapevine_check_status{cluster="no-effects", node="n1", check="dns"}', values: '3x30'}
      - {series: 'grapevine_cause{cluster="no-effects", cause="clock", status="warning", summary="A clock is wrong"}', values: '1x30'}
      - {series: 'grapevine_cause_effects{cluster="no-effects", cause="clock"}', values: '0x30'}

      - {series: 'grapevine_node_info{cluster="no-cause", node="n1"}', values: '1x30'}
      - {series: 'grapevine_unexplained{cluster="no-cause", check="silent", status="warning"}', values: '1x30'}

      - {series: 'grapevine_node_info{cluster="unknown", node="n1"}', values: '1x30'}
      - {series: 'grapevine_check_status{cluster="unknown", node="n1", check="dns"}', values: '3x30'}

      - {series: 'grapevine_node_info{cluster="no-results", node="n1"}', values: '1x30'}

      - {series: 'grapevine_node_info{node="n1"}', values: '1x30'}
      - {series: 'grapevine_check_status{node="n1", check="disk"}', values: '2x30'}

      - {series: 'grapevine_cluster_info{cluster="scrape-fails", name="oslo"}', values: '1x28 stale'}
      - {series: 'grapevine_node_info{cluster="scrape-fails", node="n1"}', values: '1x28 stale'}
      - {series: 'grapevine_check_status{cluster="scrape-fails", node="n1", check="disk"}', values: '0x28 stale'}

      - {series: 'grapevine_node_info{cluster="writes-no-more", node="n1"}', values: '1x5'}
    promql_expr_test:
      - expr: QUERY
        eval_time: 30m
        exp_samples:
          - {value: 4, labels: '{cluster="scrape-fails", name="oslo"}'}
          - {value: 4, labels: '{cluster="writes-no-more"}'}
          - {value: 3, labels: '{cluster="dead-nodes", nodes="3", reporting="1", summary="Nodes are down"}'}
          - {value: 3, labels: '{reporting="1"}'}
          - {value: 2, labels: '{cluster="no-effects", reporting="1", summary="A clock is wrong"}'}
          - {value: 2, labels: '{cluster="no-cause", reporting="1"}'}
          - {value: 1, labels: '{cluster="unknown", reporting="1"}'}
          - {value: 1, labels: '{cluster="no-results", reporting="1"}'}
          - {value: 0, labels: '{cluster="well", name="paris", nodes="2", reporting="2"}'}
