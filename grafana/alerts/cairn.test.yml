# promtool test rules grafana/alerts/cairn.test.yml
rule_files: [cairn.rules.yml]
evaluation_interval: 30s
tests:
  - name: an outage alerts once per service, but not if it is brief or only one of three members sees it
    interval: 30s
    input_series:
      - series: 'cairn_service_down{job="cairn", instance="a", namespace="prod", group="shop", service="pay"}'
        values: '0 0 1x5 0x3'
      - series: 'cairn_service_down{job="cairn", instance="b", namespace="prod", group="shop", service="pay"}'
        values: '0 0 1x5 0x3'
      - series: 'cairn_service_down{job="cairn", instance="c", namespace="prod", group="shop", service="pay"}'
        values: '0 0 1x5 0x3'
      - series: 'cairn_service_down{job="cairn", instance="a", namespace="prod", group="shop", service="isolated"}'
        values: '1x10'
      - series: 'cairn_service_down{job="cairn", instance="b", namespace="prod", group="shop", service="isolated"}'
        values: '0x10'
      - series: 'cairn_service_down{job="cairn", instance="c", namespace="prod", group="shop", service="isolated"}'
        values: '0x10'
      - series: 'cairn_service_down{job="cairn", instance="a", namespace="prod", group="shop", service="brief"}'
        values: '0 0 0 1 0x6'
      # The other members have restarted since this service vanished.
      - series: 'cairn_service_down{job="cairn", instance="a", namespace="prod", group="shop", service="gone"}'
        values: '0 0 1x8'
    alert_rule_test:
      - eval_time: 1m
        alertname: CairnServiceDown
        exp_alerts: []
      - eval_time: 1m30s
        alertname: CairnServiceDown
        exp_alerts:
          - exp_labels:
              { severity: critical, job: cairn, namespace: prod, group: shop, service: pay }
            exp_annotations:
              summary: pay (group shop, namespace prod) has no healthy instance.
              runbook_url: docs/operations/alerts.md#cairnservicedown
          - exp_labels:
              { severity: critical, job: cairn, namespace: prod, group: shop, service: gone }
            exp_annotations:
              summary: gone (group shop, namespace prod) has no healthy instance.
              runbook_url: docs/operations/alerts.md#cairnservicedown
      - eval_time: 4m
        alertname: CairnServiceDown
        exp_alerts:
          - exp_labels:
              { severity: critical, job: cairn, namespace: prod, group: shop, service: gone }
            exp_annotations:
              summary: gone (group shop, namespace prod) has no healthy instance.
              runbook_url: docs/operations/alerts.md#cairnservicedown
  - name: an extra name alerts if most members see it down, whatever the reason, unless its service is down
    interval: 30s
    input_series:
      - series: 'cairn_name_status{job="cairn", instance="a", namespace="prod", group="shop", service="db", extra_name="db-read", status="down", reason="no_replica"}'
        values: '1x8'
      - series: 'cairn_name_status{job="cairn", instance="b", namespace="prod", group="shop", service="db", extra_name="db-read", status="down", reason="roles_unknown"}'
        values: '1x8'
      - series: 'cairn_name_status{job="cairn", instance="c", namespace="prod", group="shop", service="db", extra_name="db-read", status="ok"}'
        values: '1x8'
      - series: 'cairn_name_status{job="cairn", instance="a", namespace="prod", group="shop", service="db", status="ok"}'
        values: '1x8'
      - series: 'cairn_service_down{job="cairn", instance="a", namespace="prod", group="shop", service="db"}'
        values: '0x8'
      - series: 'cairn_name_status{job="cairn", instance="a", namespace="prod", group="shop", service="isolated", extra_name="read", status="down", reason="roles_unknown"}'
        values: '1x8'
      - series: 'cairn_name_status{job="cairn", instance="b", namespace="prod", group="shop", service="isolated", extra_name="read", status="ok"}'
        values: '1x8'
      - series: 'cairn_name_status{job="cairn", instance="c", namespace="prod", group="shop", service="isolated", extra_name="read", status="degraded", reason="fallback"}'
        values: '1x8'
      - series: 'cairn_name_status{job="cairn", instance="a", namespace="prod", group="shop", service="dead", extra_name="dead-read", status="down", reason="no_replica"}'
        values: '1x8'
      - series: 'cairn_name_status{job="cairn", instance="a", namespace="prod", group="shop", service="dead", status="down", reason="no_primary"}'
        values: '1x8'
      - series: 'cairn_service_down{job="cairn", instance="a", namespace="prod", group="shop", service="dead"}'
        values: '1x8'
    alert_rule_test:
      - eval_time: 2m
        alertname: CairnExtraNameDown
        exp_alerts:
          - exp_labels:
              severity: critical
              job: cairn
              namespace: prod
              group: shop
              service: db
              extra_name: db-read
            exp_annotations:
              summary: The name db-read of db (group shop, namespace prod) has no healthy instance.
              runbook_url: docs/operations/alerts.md#cairnextranamedown
  - name: a service alerts as drained only if its own name is stopped by a drain
    interval: 1m
    input_series:
      - series: 'cairn_name_status{job="cairn", instance="a", namespace="prod", group="shop", service="pay", status="stopped", reason="drained"}'
        values: '1x20'
      - series: 'cairn_name_status{job="cairn", instance="b", namespace="prod", group="shop", service="pay", status="stopped", reason="drained"}'
        values: '1x20'
      - series: 'cairn_name_status{job="cairn", instance="a", namespace="prod", group="shop", service="empty", status="stopped", reason="retired"}'
        values: '1x20'
      - series: 'cairn_name_status{job="cairn", instance="a", namespace="prod", group="shop", service="down", status="down", reason="all_unhealthy"}'
        values: '1x20'
      - series: 'cairn_name_status{job="cairn", instance="a", namespace="prod", group="shop", service="partly", status="ok"}'
        values: '1x20'
      - series: 'cairn_name_status{job="cairn", instance="a", namespace="prod", group="shop", service="partly", extra_name="canary", status="stopped", reason="drained"}'
        values: '1x20'
    alert_rule_test:
      - eval_time: 14m
        alertname: CairnServiceDrained
        exp_alerts: []
      - eval_time: 16m
        alertname: CairnServiceDrained
        exp_alerts:
          - exp_labels:
              { severity: warning, job: cairn, namespace: prod, group: shop, service: pay }
            exp_annotations:
              summary: All instances of pay (group shop, namespace prod) are drained or disabled.
              runbook_url: docs/operations/alerts.md#cairnservicedrained
  - name: outages of omitted services alert once, and omitted healthy services do not
    interval: 30s
    input_series:
      - series: 'cairn_services_omitted{job="cairn", instance="a", health="ok"}'
        values: '900x8'
      - series: 'cairn_services_omitted{job="cairn", instance="a", health="down"}'
        values: '7x8'
      - series: 'cairn_services_omitted{job="cairn", instance="b", health="down"}'
        values: '0x3 2x4'
      - series: 'cairn_services_omitted{job="cairn", instance="c", health="down"}'
        values: '0x3 2x4'
    alert_rule_test:
      - eval_time: 1m30s
        alertname: CairnUnnamedServicesDown
        exp_alerts: []
      - eval_time: 3m
        alertname: CairnUnnamedServicesDown
        exp_alerts:
          - exp_labels: { severity: critical, job: cairn }
            exp_annotations:
              summary: 'Services that have no healthy instance and are not named in the metrics: 2.'
              runbook_url: docs/operations/alerts.md#cairnunnamedservicesdown
  - name: a member that is not scraped
    interval: 30s
    input_series:
      - series: 'up{job="cairn", instance="a"}'
        values: '1 1 0x10'
      - series: 'up{job="cairn", instance="b"}'
        values: '1x12'
    alert_rule_test:
      - eval_time: 3m
        alertname: CairnDown
        exp_alerts:
          - exp_labels: { severity: critical, job: cairn, instance: a }
            exp_annotations:
              summary: Prometheus cannot reach Cairn on a.
              runbook_url: docs/operations/alerts.md#cairndown
  - name: a SERVFAIL rate of 10% alerts, but 0.1% does not
    interval: 30s
    input_series:
      - series: 'cairn_dns_responses_total{instance="a", rcode="NOERROR"}'
        values: '0+90x40'
      - series: 'cairn_dns_responses_total{instance="a", rcode="SERVFAIL"}'
        values: '0+10x40'
      - series: 'cairn_dns_responses_total{instance="b", rcode="NOERROR"}'
        values: '0+999x40'
      - series: 'cairn_dns_responses_total{instance="b", rcode="SERVFAIL"}'
        values: '0+1x40'
    alert_rule_test:
      - eval_time: 15m
        alertname: CairnDnsServfail
        exp_alerts:
          - exp_labels: { severity: critical, instance: a }
            exp_annotations:
              summary: 10% of DNS responses from a are SERVFAIL.
              runbook_url: docs/operations/alerts.md#cairndnsservfail
  - name: a remote registry is unreachable, or its services are incomplete
    interval: 30s
    input_series:
      - series: 'cairn_bridge_cut_seconds{instance="a", bridge="old"}'
        values: '0x4 30 60 90'
      - series: 'cairn_bridge_missing_services{instance="a", bridge="old"}'
        values: '0 3x20'
    alert_rule_test:
      - eval_time: 3m
        alertname: CairnBridgeCut
        exp_alerts: []
      - eval_time: 3m30s
        alertname: CairnBridgeCut
        exp_alerts:
          - exp_labels: { severity: warning, instance: a, bridge: old }
            exp_annotations:
              summary: a cannot reach the remote registry of bridge old.
              runbook_url: docs/operations/alerts.md#cairnbridgecut
      - eval_time: 6m
        alertname: CairnBridgeMissing
        exp_alerts:
          - exp_labels: { severity: warning, instance: a, bridge: old }
            exp_annotations:
              summary: Bridge old on a could not fully import or export 3 services.
              runbook_url: docs/operations/alerts.md#cairnbridgemissing
  - name: health checks reach too few hosts
    interval: 30s
    input_series:
      - series: 'cairn_checks_cut_off{instance="a"}'
        values: '0x4 1x4'
    alert_rule_test:
      - eval_time: 2m
        alertname: CairnChecksCutOff
        exp_alerts: []
      - eval_time: 3m
        alertname: CairnChecksCutOff
        exp_alerts:
          - exp_labels: { severity: critical, instance: a }
            exp_annotations:
              summary: Health checks from a are timing out on many hosts. The server may have lost its network.
              runbook_url: docs/operations/alerts.md#cairncheckscutoff
  - name: the checks of one namespace stay late on two members, and those of another briefly
    interval: 30s
    input_series:
      - series: 'cairn_check_late_services{job="c",instance="a",namespace="prod"}'
        values: '3x8 stale'
      - series: 'cairn_check_late_services{job="c",instance="b",namespace="prod"}'
        values: '2x8 stale'
      - series: 'cairn_check_late_services{job="c",instance="a",namespace="dev"}'
        values: '1x2 stale'
    alert_rule_test:
      - eval_time: 1m
        alertname: CairnChecksLate
        exp_alerts: []
      - eval_time: 3m
        alertname: CairnChecksLate
        exp_alerts:
          - exp_labels: { severity: warning, job: c, namespace: prod }
            exp_annotations:
              summary: The health checks of 5 services in namespace prod run late. DNS follows their instances slowly.
              runbook_url: docs/operations/alerts.md#cairncheckslate
      - eval_time: 6m
        alertname: CairnChecksLate
        exp_alerts: []
  - name: the certificate of a checked instance expires within two weeks
    interval: 1m
    input_series:
      - series: 'cairn_check_certificate_expiry_timestamp_seconds{job="c",instance="a",namespace="prod",group="g",service="web"}'
        values: '86460x2'
      - series: 'cairn_check_certificate_expiry_timestamp_seconds{job="c",instance="a",namespace="prod",group="g",service="api"}'
        values: '1300000x2'
    alert_rule_test:
      - eval_time: 1m
        alertname: CairnInstanceCertificateExpiring
        exp_alerts:
          - exp_labels: { severity: warning, job: c, namespace: prod, group: g, service: web }
            exp_annotations:
              summary: A certificate of web in namespace prod expires in 1d 0h 0m 0s.
              runbook_url: docs/operations/alerts.md#cairninstancecertificateexpiring
  - name: role conflicts raise one alert for the whole cluster
    interval: 30s
    input_series:
      - series: 'cairn_role_conflicts{job="c",instance="a",namespace="prod",group="g",service="db",kind="superseded"}'
        values: '_x5 1x4'
      - series: 'cairn_role_conflicts{job="c",instance="b",namespace="prod",group="g",service="db",kind="superseded"}'
        values: '_x5 1x4'
      - series: 'cairn_role_conflicts{job="c",instance="a",namespace="prod",group="g",service="kv",kind="contested"}'
        values: '2x2 stale'
    alert_rule_test:
      - eval_time: 1m
        alertname: CairnSupersededPrimary
        exp_alerts: []
      - eval_time: 1m
        alertname: CairnContestedPrimary
        exp_alerts:
          - exp_labels: { severity: critical, job: c, namespace: prod, group: g, service: kv }
            exp_annotations:
              summary: 2 instances of kv in namespace prod have claimed to be primary. DNS returns none of them until you decide with cairn primary.
              runbook_url: docs/operations/alerts.md#cairncontestedprimary
      - eval_time: 3m
        alertname: CairnSupersededPrimary
        exp_alerts:
          - exp_labels: { severity: critical, job: c, namespace: prod, group: g, service: db }
            exp_annotations:
              summary: A former primary of db in namespace prod accepts writes again. DNS does not return it.
              runbook_url: docs/operations/alerts.md#cairnsupersededprimary
      - eval_time: 3m
        alertname: CairnContestedPrimary
        exp_alerts: []
  - name: a primary is kept without a login, briefly and then for long
    interval: 30s
    input_series:
      - series: 'cairn_primary_unconfirmed{job="c",instance="a",namespace="prod",group="g",service="db"}'
        values: '1 stale _ _ 1x6'
    alert_rule_test:
      - eval_time: 1m
        alertname: CairnPrimaryUnconfirmed
        exp_alerts: []
      - eval_time: 4m
        alertname: CairnPrimaryUnconfirmed
        exp_alerts:
          - exp_labels: { severity: critical, job: c, namespace: prod, group: g, service: db }
            exp_annotations:
              summary: The primary of db in namespace prod rejects the login of its health check or has no free connection. A failover would go unseen.
              runbook_url: docs/operations/alerts.md#cairnprimaryunconfirmed
  - name: roles stay unknown for longer than a takeover
    interval: 30s
    input_series:
      - series: 'cairn_roles_unknown{instance="a"}'
        values: '0 0 3 0 3x6'
    alert_rule_test:
      - eval_time: 1m
        alertname: CairnRolesUnknown
        exp_alerts: []
      - eval_time: 4m
        alertname: CairnRolesUnknown
        exp_alerts:
          - exp_labels: { severity: warning, instance: a }
            exp_annotations:
              summary: a answers SERVFAIL for the role routes of 3 services.
              runbook_url: docs/operations/alerts.md#cairnrolesunknown
  - name: most clients stop sending heartbeats
    interval: 30s
    input_series:
      - series: 'cairn_clients_cut_off{instance="a"}'
        values: '0x4 1x4'
    alert_rule_test:
      - eval_time: 2m
        alertname: CairnClientsCutOff
        exp_alerts: []
      - eval_time: 3m
        alertname: CairnClientsCutOff
        exp_alerts:
          - exp_labels: { severity: critical, instance: a }
            exp_annotations:
              summary: Most clients of a stopped sending heartbeats and are unreachable. The server may have lost its network.
              runbook_url: docs/operations/alerts.md#cairnclientscutoff
  - name: a mostly unhealthy namespace alerts unless it is very small
    interval: 30s
    input_series:
      - series: 'cairn_instances{instance="a", namespace="public", state="healthy", kind="ephemeral"}'
        values: '4x20'
      - series: 'cairn_instances{instance="a", namespace="public", state="unhealthy", kind="ephemeral"}'
        values: '16x20'
      - series: 'cairn_instances{instance="a", namespace="small", state="unhealthy", kind="ephemeral"}'
        values: '2x20'
    alert_rule_test:
      - eval_time: 5m
        alertname: CairnManyUnhealthy
        exp_alerts:
          - exp_labels: { severity: critical, instance: a, namespace: public }
            exp_annotations:
              summary: 80% of the instances in namespace public are unhealthy.
              runbook_url: docs/operations/alerts.md#cairnmanyunhealthy
  - name: only a full disk alerts
    interval: 30s
    input_series:
      - series: 'cairn_storage_full{instance="a", file="durable"}'
        values: '0x4 1x20'
      - series: 'cairn_storage_full{instance="a", file="copy"}'
        values: '0x24'
    alert_rule_test:
      - eval_time: 5m
        alertname: CairnDiskFull
        exp_alerts:
          - exp_labels: { severity: critical, instance: a, file: durable }
            exp_annotations:
              summary: The disk on a is full, so writes to the durable database fail.
              runbook_url: docs/operations/alerts.md#cairndiskfull
  - name: unreadable entries are skipped
    interval: 30s
    input_series:
      - series: 'cairn_storage_unreadable_entries{instance="a"}'
        values: '2x30'
      - series: 'cairn_storage_unreadable_entries{instance="b"}'
        values: '0x30'
    alert_rule_test:
      - eval_time: 6m
        alertname: CairnEntriesUnreadable
        exp_alerts:
          - exp_labels: { severity: warning, instance: a }
            exp_annotations:
              summary: a skipped 2 stored entries that it cannot read.
              runbook_url: docs/operations/alerts.md#cairnentriesunreadable
  - name: changes wait to be compiled
    interval: 30s
    input_series:
      - series: 'cairn_dns_publish_lag_seconds{instance="a"}'
        values: '8x30'
      - series: 'cairn_dns_publish_lag_seconds{instance="b"}'
        values: '0.5x30'
    alert_rule_test:
      - eval_time: 5m
        alertname: CairnDnsPublishLate
        exp_alerts:
          - exp_labels: { severity: warning, instance: a }
            exp_annotations:
              summary: DNS on a is 8s behind the registry.
              runbook_url: docs/operations/alerts.md#cairndnspublishlate
  - name: registrations are refused
    interval: 30s
    input_series:
      - series: 'cairn_dns_table_full{instance="a"}'
        values: '1x30'
      - series: 'cairn_dns_table_full{instance="b"}'
        values: '0x30'
      - series: 'cairn_registry_memory_bytes{instance="b", state="used"}'
        values: '9x30'
      - series: 'cairn_registry_memory_bytes{instance="b", state="max"}'
        values: '10x30'
      - series: 'cairn_registry_memory_bytes{instance="c", state="used"}'
        values: '11x30'
      - series: 'cairn_registry_memory_bytes{instance="c", state="max"}'
        values: '10x30'
    alert_rule_test:
      - eval_time: 5m
        alertname: CairnRegistrationsRefused
        exp_alerts:
          - exp_labels: { severity: critical, instance: a }
            exp_annotations:
              summary: a is rejecting new services and instances because a memory limit was reached.
              runbook_url: docs/operations/alerts.md#cairnregistrationsrefused
          - exp_labels: { severity: critical, instance: c }
            exp_annotations:
              summary: c is rejecting new services and instances because a memory limit was reached.
              runbook_url: docs/operations/alerts.md#cairnregistrationsrefused
  - name: the table is nearly full
    interval: 30s
    input_series:
      - series: 'cairn_dns_table_bytes{instance="a", state="used"}'
        values: '90x30'
      - series: 'cairn_dns_table_bytes{instance="a", state="reserved"}'
        values: '100x30'
    alert_rule_test:
      - eval_time: 10m
        alertname: CairnDnsTableFull
        exp_alerts:
          - exp_labels: { severity: warning, instance: a }
            exp_annotations:
              summary: The DNS table on a is 90% full.
              runbook_url: docs/operations/alerts.md#cairndnstablefull
  - name: a full namespace alerts, but an oversized config does not
    interval: 30s
    input_series:
      - series: 'cairn_config_refused_total{instance="a", limit="namespace"}'
        values: '0+1x40'
      - series: 'cairn_config_refused_total{instance="a", limit="size"}'
        values: '0+1x40'
    alert_rule_test:
      - eval_time: 15m
        alertname: CairnConfigsFull
        exp_alerts:
          - exp_labels: { severity: warning, instance: a, limit: namespace }
            exp_annotations:
              summary: a is rejecting new configs because the namespace limit was reached.
              runbook_url: docs/operations/alerts.md#cairnconfigsfull
  - name: a member without a majority, and one whose etcd is slow
    interval: 30s
    input_series:
      - series: 'cairn_store_reachable{instance="a"}'
        values: '1x4 0x10'
      - series: 'cairn_store_reachable{instance="b"}'
        values: '1x14'
      - series: 'cairn_raft_lag{instance="b"}'
        values: '5000x14'
    alert_rule_test:
      - eval_time: 2m30s
        alertname: CairnNoMajority
        exp_alerts: []
      - eval_time: 4m
        alertname: CairnNoMajority
        exp_alerts:
          - exp_labels: { severity: critical, instance: a }
            exp_annotations:
              summary: a is rejecting writes to configs and persistent instances because etcd has no quorum.
              runbook_url: docs/operations/alerts.md#cairnnomajority
      - eval_time: 6m
        alertname: CairnRaftLag
        exp_alerts:
          - exp_labels: { severity: warning, instance: b }
            exp_annotations:
              summary: etcd on b is 5000 Raft entries behind.
              runbook_url: docs/operations/alerts.md#cairnraftlag
  - name: lost etcd data is not reported as a lost quorum
    interval: 30s
    input_series:
      - series: 'cairn_cluster_problems{job="cairn", instance="a", problem="data_lost", member="a"}'
        values: '1x40'
      - series: 'cairn_store_reachable{job="cairn", instance="a"}'
        values: '0x40'
      - series: 'cairn_cluster_problems{job="cairn", instance="b", problem="data_lost", member="a"}'
        values: '1x40'
      - series: 'cairn_store_reachable{job="cairn", instance="b"}'
        values: '0x40'
    alert_rule_test:
      - eval_time: 0s
        alertname: CairnEtcdDataLost
        exp_alerts: []
      - eval_time: 2m
        alertname: CairnEtcdDataLost
        exp_alerts:
          - exp_labels: { severity: critical, job: cairn }
            exp_annotations:
              summary: 'etcd has lost the data of the cluster in job cairn. Writes fail.'
              runbook_url: docs/operations/alerts.md#cairnetcddatalost
      - eval_time: 2m
        alertname: CairnNoMajority
        exp_alerts: []
  - name: a full etcd is not reported as a lost quorum
    interval: 30s
    input_series:
      - series: 'cairn_cluster_problems{job="cairn", instance="a", problem="etcd_full"}'
        values: '1x40'
      - series: 'cairn_store_reachable{job="cairn", instance="a"}'
        values: '0x40'
      - series: 'cairn_cluster_problems{job="cairn", instance="b", problem="etcd_full"}'
        values: '1x40'
      - series: 'cairn_store_reachable{job="cairn", instance="b"}'
        values: '0x40'
    alert_rule_test:
      - eval_time: 0s
        alertname: CairnEtcdFull
        exp_alerts: []
      - eval_time: 2m
        alertname: CairnEtcdFull
        exp_alerts:
          - exp_labels: { severity: critical, job: cairn }
            exp_annotations:
              summary: 'etcd is full in job cairn. Writes fail.'
              runbook_url: docs/operations/alerts.md#cairnetcdfull
      - eval_time: 2m
        alertname: CairnNoMajority
        exp_alerts: []
  - name: a dead etcd alerts once, although all members see it
    interval: 30s
    input_series:
      - series: 'cairn_cluster_problems{job="cairn", instance="a", problem="etcd_down", member="c"}'
        values: '1x40'
      - series: 'cairn_cluster_problems{job="cairn", instance="b", problem="etcd_down", member="c"}'
        values: '1x40'
    alert_rule_test:
      - eval_time: 0s
        alertname: CairnEtcdDown
        exp_alerts: []
      - eval_time: 2m
        alertname: CairnEtcdDown
        exp_alerts:
          - exp_labels: { severity: critical, job: cairn, member: c }
            exp_annotations:
              summary: 'etcd on member c is down, so the cluster tolerates one failure less.'
              runbook_url: docs/operations/alerts.md#cairnetcddown
  - name: etcd is nearly full
    interval: 30s
    input_series:
      - series: 'cairn_cluster_problems{job="cairn", instance="a", problem="etcd_nearly_full", member="a"}'
        values: '1x40'
      - series: 'cairn_cluster_problems{job="cairn", instance="b", problem="etcd_nearly_full", member="a"}'
        values: '1x40'
    alert_rule_test:
      - eval_time: 0s
        alertname: CairnEtcdNearlyFull
        exp_alerts: []
      - eval_time: 6m
        alertname: CairnEtcdNearlyFull
        exp_alerts:
          - exp_labels: { severity: warning, job: cairn }
            exp_annotations:
              summary: 'etcd uses over 80% of its quota in job cairn.'
              runbook_url: docs/operations/alerts.md#cairnetcdnearlyfull
  - name: etcd refuses compaction
    interval: 30s
    input_series:
      - series: 'cairn_cluster_problems{job="cairn", instance="a", problem="compaction_refused", member="a"}'
        values: '1x40'
      - series: 'cairn_cluster_problems{job="cairn", instance="b", problem="compaction_refused", member="a"}'
        values: '1x40'
    alert_rule_test:
      - eval_time: 0s
        alertname: CairnEtcdCompactionRefused
        exp_alerts: []
      - eval_time: 6m
        alertname: CairnEtcdCompactionRefused
        exp_alerts:
          - exp_labels: { severity: warning, job: cairn }
            exp_annotations:
              summary: 'etcd grows quickly and refuses compaction in job cairn.'
              runbook_url: docs/operations/alerts.md#cairnetcdcompactionrefused
  - name: the certificate of a witness expires
    interval: 30s
    input_series:
      - series: 'cairn_cluster_problems{job="cairn", instance="a", problem="certificate_expiring", member="w", subject="etcd"}'
        values: '1x40'
      - series: 'cairn_cluster_problems{job="cairn", instance="b", problem="certificate_expiring", member="w", subject="etcd"}'
        values: '1x40'
    alert_rule_test:
      - eval_time: 0s
        alertname: CairnEtcdCertificateExpiring
        exp_alerts: []
      - eval_time: 6m
        alertname: CairnEtcdCertificateExpiring
        exp_alerts:
          - exp_labels: { severity: warning, job: cairn, member: w }
            exp_annotations:
              summary: 'The certificate of etcd on w expires within 30 days.'
              runbook_url: docs/operations/alerts.md#cairnetcdcertificateexpiring
  - name: a forwarder differs
    interval: 30s
    input_series:
      - series: 'cairn_cluster_problems{job="cairn", instance="a", problem="setting_differs", member="c", subject="dns.forward"}'
        values: '1x40'
      - series: 'cairn_cluster_problems{job="cairn", instance="b", problem="setting_differs", member="c", subject="dns.forward"}'
        values: '1x40'
    alert_rule_test:
      - eval_time: 0s
        alertname: CairnSettingDiffers
        exp_alerts: []
      - eval_time: 16m
        alertname: CairnSettingDiffers
        exp_alerts:
          - exp_labels: { severity: warning, job: cairn, subject: dns.forward }
            exp_annotations:
              summary: 'The setting dns.forward differs between the members in job cairn.'
              runbook_url: docs/operations/alerts.md#cairnsettingdiffers
  - name: a zone differs
    interval: 30s
    input_series:
      - series: 'cairn_cluster_problems{job="cairn", instance="a", problem="zone_differs", member="c", subject="a.test."}'
        values: '1x40'
      - series: 'cairn_cluster_problems{job="cairn", instance="b", problem="zone_differs", member="c", subject="a.test."}'
        values: '1x40'
    alert_rule_test:
      - eval_time: 0s
        alertname: CairnZoneDiffers
        exp_alerts: []
      - eval_time: 16m
        alertname: CairnZoneDiffers
        exp_alerts:
          - exp_labels: { severity: warning, job: cairn, subject: a.test. }
            exp_annotations:
              summary: 'The zone a.test. differs between the members in job cairn.'
              runbook_url: docs/operations/alerts.md#cairnzonediffers
  - name: an upgrade is unfinished
    interval: 4m
    input_series:
      - series: 'cairn_cluster_problems{job="cairn", instance="a", problem="versions_differ", member="c", subject="0.3.0"}'
        values: '1x110'
      - series: 'cairn_cluster_problems{job="cairn", instance="b", problem="versions_differ", member="c", subject="0.3.0"}'
        values: '1x110'
    alert_rule_test:
      - eval_time: 0s
        alertname: CairnClusterChangeUnfinished
        exp_alerts: []
      - eval_time: 7h
        alertname: CairnClusterChangeUnfinished
        exp_alerts:
          - exp_labels: { severity: warning, job: cairn, problem: versions_differ }
            exp_annotations:
              summary: 'A change of the cluster is unfinished in job cairn: versions_differ.'
              runbook_url: docs/operations/alerts.md#cairnclusterchangeunfinished
  - name: a dead member is named once, and not as a lost peer
    interval: 30s
    input_series:
      - series: 'cairn_cluster_problems{job="cairn", instance="a", problem="member_down", member="c"}'
        values: '1x10'
      - series: 'cairn_members{job="cairn", instance="a", state="dead"}'
        values: '1x10'
      - series: 'cairn_peer_connections{job="cairn", instance="a", peer="c"}'
        values: '0x10'
    alert_rule_test:
      - eval_time: 2m
        alertname: CairnMemberDead
        exp_alerts:
          - exp_labels: { severity: critical, job: cairn, member: c }
            exp_annotations:
              summary: 'The cluster in job cairn has unreachable members: c.'
              runbook_url: docs/operations/alerts.md#cairnmemberdead
      - eval_time: 2m
        alertname: CairnPeerLost
        exp_alerts: []
  - name: two members are disconnected
    interval: 30s
    input_series:
      - series: 'cairn_peer_connections{instance="a", peer="b"}'
        values: '1x4 0x6'
      - series: 'cairn_peer_connections{instance="a", peer="c"}'
        values: '1x4 0 1x5'
    alert_rule_test:
      - eval_time: 3m
        alertname: CairnPeerLost
        exp_alerts: []
      - eval_time: 4m
        alertname: CairnPeerLost
        exp_alerts:
          - exp_labels: { severity: warning, instance: a, peer: b }
            exp_annotations:
              summary: a has no connection to member b.
              runbook_url: docs/operations/alerts.md#cairnpeerlost
  - name: dropped messages alert for a slow member, but not for a stopped member
    interval: 30s
    input_series:
      - series: 'cairn_peer_dropped_total{instance="a", peer="b", cause="full"}'
        values: '0+3x30'
      - series: 'cairn_peer_dropped_total{instance="a", peer="c", cause="absent"}'
        values: '0+3x30'
    alert_rule_test:
      - eval_time: 12m
        alertname: CairnPeerMessagesDropped
        exp_alerts:
          - exp_labels: { severity: warning, instance: a, peer: b, cause: full }
            exp_annotations:
              summary: a is dropping messages to member b.
              runbook_url: docs/operations/alerts.md#cairnpeermessagesdropped
  - name: a certificate alerts 10 days before it expires, but not a year before
    interval: 1h
    input_series:
      - series: 'cairn_peer_certificate_expiry_timestamp_seconds{instance="a"}'
        values: '867600x2'
      - series: 'cairn_peer_certificate_expiry_timestamp_seconds{instance="b"}'
        values: '31536000x2'
    alert_rule_test:
      - eval_time: 1h
        alertname: CairnPeerCertificateEnds
        exp_alerts:
          - exp_labels: { severity: warning, instance: a }
            exp_annotations:
              summary: The member certificate on a expires in 10d 0h 0m 0s.
              runbook_url: docs/operations/alerts.md#cairnpeercertificateends
  - name: an expiring listener certificate alerts, and a member certificate does not alert twice
    interval: 1h
    input_series:
      - series: 'cairn_tls_certificate_expiry_timestamp_seconds{instance="a",setting="http.tls_cert"}'
        values: '867600x2'
      - series: 'cairn_tls_certificate_expiry_timestamp_seconds{instance="a",setting="dns.tls_cert"}'
        values: '31536000x2'
      - series: 'cairn_tls_certificate_expiry_timestamp_seconds{instance="a",setting="cluster.cert"}'
        values: '867600x2'
      - series: 'cairn_peer_certificate_expiry_timestamp_seconds{instance="a"}'
        values: '867600x2'
    alert_rule_test:
      - eval_time: 1h
        alertname: CairnCertificateExpiring
        exp_alerts:
          - exp_labels: { severity: warning, instance: a, setting: http.tls_cert }
            exp_annotations:
              summary: The certificate http.tls_cert on a expires in 10d 0h 0m 0s.
              runbook_url: docs/operations/alerts.md#cairncertificateexpiring
  - name: two members cannot reach the third
    interval: 30s
    input_series:
      - series: 'cairn_members{job="cairn", instance="a", state="dead"}'
        values: '0x4 1x6'
      - series: 'cairn_members{job="cairn", instance="b", state="dead"}'
        values: '0x4 1x6'
    alert_rule_test:
      - eval_time: 2m
        alertname: CairnMemberDead
        exp_alerts: []
      - eval_time: 4m
        alertname: CairnMemberDead
        exp_alerts:
          - exp_labels: { severity: critical, job: cairn }
            exp_annotations:
              summary: 'The cluster in job cairn has unreachable members: 1.'
              runbook_url: docs/operations/alerts.md#cairnmemberdead
  - name: a lasting difference in instance counts alerts, but a brief one does not
    interval: 30s
    input_series:
      - series: 'cairn_distro_records{job="cairn", instance="a", state="known"}'
        values: '1000x20'
      - series: 'cairn_distro_records{job="cairn", instance="b", state="known"}'
        values: '900 1000x9 900x10'
    alert_rule_test:
      - eval_time: 4m
        alertname: CairnMembersSplit
        exp_alerts: []
      - eval_time: 9m
        alertname: CairnMembersSplit
        exp_alerts:
          - exp_labels: { severity: warning, job: cairn }
            exp_annotations:
              summary: Ephemeral instance counts differ by 100 between the members in job cairn.
              runbook_url: docs/operations/alerts.md#cairnmemberssplit
  - name: a webhook alerts if it always fails, but not if it sometimes fails
    interval: 1m
    input_series:
      - series: 'cairn_notify_messages_total{instance="a", hook="team", result="failed"}'
        values: '0+1x90'
      - series: 'cairn_notify_messages_total{instance="a", hook="team", result="sent"}'
        values: '5x90'
      - series: 'cairn_notify_messages_total{instance="a", hook="chat", result="failed"}'
        values: '0+1x90'
      - series: 'cairn_notify_messages_total{instance="a", hook="chat", result="sent"}'
        values: '0+1x90'
    alert_rule_test:
      - eval_time: 60m
        alertname: CairnMessagesFail
        exp_alerts:
          - exp_labels: { severity: warning, hook: team }
            exp_annotations:
              summary: Deliveries to webhook team are failing.
              runbook_url: docs/operations/alerts.md#cairnmessagesfail
